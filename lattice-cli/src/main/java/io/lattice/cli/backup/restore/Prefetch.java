package io.lattice.cli.backup.restore;

import com.google.common.collect.Iterables;
import com.google.common.io.ByteStreams;
import com.google.protobuf.ByteString;
import io.lattice.server.backup.format.ObjectName;
import io.lattice.server.backup.format.Timeline;
import io.lattice.server.backup.objects.ObjectStore;
import io.lattice.server.backup.objects.Task;
import java.io.IOException;
import java.io.InputStream;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;

/// Downloads objects ahead of a reader that opens them in a known order. It holds at most 64
/// objects and 32 MiB, besides the one that is being read. An object above 8 MiB is streamed when
/// its turn comes. A failure is thrown only when its object is opened. One thread owns an instance.
public final class Prefetch implements AutoCloseable {

    private static final int OBJECTS_MAX = 64;
    private static final long BYTES_MAX = 32 << 20;
    private static final int OBJECT_BYTES_MAX = 8 << 20;

    private final ObjectStore store;
    private final Iterator<Wanted> wanted;
    private final SequencedMap<String, Download> ahead = new LinkedHashMap<>();
    private long bytesAhead;

    /// An object with its listed size.
    public record Wanted(String path, long bytes) {}

    private record Download(long bytes, Task<ByteString> content) {}

    /// Prepares to download objects in the given order.
    public Prefetch(ObjectStore store, Iterable<Wanted> objects) {
        this.store = store;
        this.wanted = objects.iterator();
    }

    /// Prepares to download some objects of one timeline.
    public Prefetch(ObjectStore store, Timeline timeline, Iterable<? extends ObjectName> names) {
        this(store, wanted(timeline, names));
    }

    /// Returns a view of some objects of a timeline.
    public static Iterable<Wanted> wanted(Timeline timeline, Iterable<? extends ObjectName> names) {
        return Iterables.transform(
                names, name -> new Wanted(timeline.id().path(name), timeline.bytes(List.of(name))));
    }

    /// Opens any object, as [ObjectStore#open] does. Downloads that precede it are dropped.
    public InputStream open(String path) throws IOException {
        fill();
        while (ahead.containsKey(path)) {
            Map.Entry<String, Download> first = ahead.pollFirstEntry();
            Download download = first.getValue();
            bytesAhead -= download.bytes;
            if (first.getKey().equals(path)) {
                ByteString content = download.content.await();
                // An object that is larger than its listing said has not been read to its end.
                return content.size() > download.bytes ? store.open(path) : content.newInput();
            }
            download.content.cancel();
        }
        return store.open(path);
    }

    private void fill() {
        while (ahead.size() < OBJECTS_MAX
                && bytesAhead + OBJECT_BYTES_MAX <= BYTES_MAX
                && wanted.hasNext()) {
            Wanted next = wanted.next();
            if (next.bytes <= OBJECT_BYTES_MAX) {
                ahead.put(next.path, new Download(next.bytes, Task.start(() -> read(next))));
                bytesAhead += next.bytes;
            }
        }
    }

    private ByteString read(Wanted object) throws IOException {
        try (InputStream in = store.open(object.path)) {
            return ByteString.readFrom(ByteStreams.limit(in, object.bytes + 1));
        }
    }

    @Override
    public void close() {
        ahead.values().forEach(download -> download.content.cancel());
        ahead.clear();
    }
}
