package io.lattice.server.backup.objects;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// A place for objects that are written once and never changed. A path is relative to the root of
/// the store, and its parts are separated by `/`. Nothing relies on locks or conditional writes.
///
/// The message of every [IOException] names the place and the cause, and contains no secret.
public interface ObjectStore extends Closeable {

    /// An object or a folder in a listing.
    ///
    /// @param name the last part of the path
    /// @param bytes the stored size of an object
    /// @param readable false if the object's storage class is an archive, from which it must be
    ///     fetched back before it can be read
    record Entry(String name, boolean folder, long bytes, boolean readable) {}

    /// A part of a listing. It may be empty although more follows.
    ///
    /// @param entries in any order
    /// @param next the token for the next page, or empty if this is the last
    record Page(List<Entry> entries, String next) {}

    /// Begins to write an object.
    Upload create(String path) throws IOException;

    /// Opens an object.
    ///
    /// @throws BadObjectException if the object is missing. Reading the stream throws it too, if the
    ///     store can tell that the content is wrong
    InputStream open(String path) throws IOException;

    /// Passes the entries that are directly in a folder to a sink, in any order. A folder without
    /// objects has no entries.
    ///
    /// @param folder the path of the folder, or empty for the root
    /// @param after only names that sort after this one are listed
    default void list(String folder, String after, Consumer<Entry> sink) throws IOException {
        list(folder, "", after, sink);
    }

    /// Lists only the entries whose names begin with a prefix.
    default void list(String folder, String prefix, String after, Consumer<Entry> sink)
            throws IOException {
        String token = "";
        do {
            Page page = page(folder, prefix, after, token);
            page.entries().forEach(sink);
            token = page.next();
        } while (!token.isEmpty());
    }

    /// Returns one page of a listing. In a bucket, that takes one request and has up to 1,000
    /// entries. A folder has only one page.
    ///
    /// @param token empty for the first page, and then the [Page#next] of the one before
    Page page(String folder, String prefix, String after, String token) throws IOException;

    /// Deletes an object, if it exists.
    void delete(String path) throws IOException;

    /// Removes a folder if it is empty.
    default void removeEmptyFolder(String folder) throws IOException {}

    /// Removes what interrupted uploads into a folder have left, if they began before a given time.
    void discardUploads(String folder, Instant before) throws IOException;

    /// Returns the time on the clock of the machine that stores the objects, or null if it does not tell. This needs
    /// the right to write.
    default @Nullable Instant clock() throws IOException {
        return null;
    }

    /// Returns the id of the key that encrypts the next object, or an empty string if there is none.
    default String keyId() throws IOException {
        return "";
    }

    /// Returns whether the next object is encrypted with a given key, or with one that was added to
    /// the keyring after it.
    default boolean hasKeyAsNewAs(String keyId) throws IOException {
        return false;
    }

    /// Returns whether a folder that once had objects is gone, although deleting its objects would
    /// have left it. A bucket has no such folders.
    default boolean hasVanished(String folder) throws IOException {
        return false;
    }
}
