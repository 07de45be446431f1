package io.lattice.it.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.lattice.server.backup.objects.BadObjectException;
import io.lattice.server.backup.objects.ObjectStore;
import io.lattice.server.backup.objects.ObjectStore.Entry;
import io.lattice.server.backup.objects.Upload;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// What every [ObjectStore] must do. Each subclass runs it on one kind of store.
abstract class ObjectStoreContract {
    static final int PART_BYTES = 5 << 20;

    /// The root of this test's store, with characters that a URL must escape.
    String root;

    ObjectStore store;

    abstract ObjectStore open(String root) throws IOException;

    /// Returns the number of unfinished uploads below [#root] that take up space.
    abstract long unfinishedUploads() throws IOException;

    @BeforeEach
    void openStore() throws IOException {
        root = "a b+c%20/" + UUID.randomUUID();
        store = open(root);
    }

    @AfterEach
    void closeStore() throws IOException {
        store.close();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, PART_BYTES, PART_BYTES + 1, 2 * PART_BYTES})
    void anObjectIsReadAsItWasWritten(int size) throws IOException {
        byte[] content = random(size);

        try (Upload upload = store.create("tenant/line/object")) {
            for (int start = 0; start < size; start += 50_001) {
                upload.write(content, start, Math.min(50_001, size - start));
            }
            upload.commit();
        }

        assertThat(Arrays.mismatch(read(store, "tenant/line/object"), content)).isEqualTo(-1);
        assertThat(list("tenant/line", "")).containsExactly(new Entry("object", false, size, true));
        assertThat(unfinishedUploads()).isZero();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, PART_BYTES + 1})
    void anUploadWithoutCommitLeavesNothing(int size) throws IOException {
        try (Upload upload = store.create("line/object")) {
            upload.write(random(size));

            assertThat(list("line", "")).isEmpty();
        }

        assertThat(list("line", "")).isEmpty();
        assertThat(unfinishedUploads()).isZero();
    }

    @Test
    void onlyOldUploadsDirectlyInTheFolderAreDiscarded() throws IOException {
        write(store, "line/whole", random(3));
        try (Upload stale = store.create("line/stale");
                Upload deeper = store.create("line/inner/object");
                Upload beside = store.create("line2/object")) {
            for (Upload upload : List.of(stale, deeper, beside)) {
                upload.write(random(PART_BYTES + 1));
            }

            store.discardUploads("line", Instant.now().minus(Duration.ofHours(1)));
            assertThat(unfinishedUploads()).isEqualTo(3);
            store.discardUploads("line", Instant.now().plus(Duration.ofHours(1)));
            assertThat(unfinishedUploads()).isEqualTo(2);

            assertThatThrownBy(stale::commit).isInstanceOf(IOException.class);
            deeper.commit();
            beside.commit();
        }
        assertThat(list("line", "")).extracting(Entry::name).containsOnly("whole", "inner");
    }

    @Test
    void aListingHasTheDirectEntriesAfterAName() throws IOException {
        for (String path : List.of("t/a/1", "t/a/2", "t/a-b", "t/b", "t/c/d/1", "t2/x")) {
            write(store, path, random(2));
        }

        assertThat(list("", ""))
                .extracting(Entry::name, Entry::folder)
                .containsExactlyInAnyOrder(tuple("t", true), tuple("t2", true));
        assertThat(list("t", ""))
                .extracting(Entry::name)
                .containsExactlyInAnyOrder("a", "a-b", "b", "c");
        assertThat(list("t", "a"))
                .extracting(Entry::name)
                .containsExactlyInAnyOrder("a-b", "b", "c");
        assertThat(list("t", "a-b")).extracting(Entry::name).containsExactlyInAnyOrder("b", "c");
        assertThat(list("t", "az")).extracting(Entry::name).containsExactlyInAnyOrder("b", "c");
        assertThat(list("t", "c")).isEmpty();
    }

    @Test
    void theUnfinishedFilesOfACopiedFolderAreNotListed() throws IOException {
        write(store, "line/object.tmp", random(2));

        assertThat(list("line", "")).isEmpty();
    }

    @Test
    void aFolderThatDoesNotExistIsEmpty() throws IOException {
        store.discardUploads("nothing", Instant.now());

        assertThat(list("", "")).isEmpty();
        assertThat(list("nothing", "")).isEmpty();
    }

    @Test
    void onlyAnEmptyFolderIsRemoved() throws IOException {
        write(store, "t/emptied/object", random(2));
        write(store, "t/kept/object", random(2));
        store.delete("t/emptied/object");

        for (String folder : List.of("t/emptied", "t/kept", "t/absent")) {
            store.removeEmptyFolder(folder);
        }

        assertThat(list("t", "")).extracting(Entry::name).containsExactly("kept");
        assertThat(list("t/kept", "")).hasSize(1);
    }

    @Test
    void aDeletedObjectIsMissingAndCanBeDeletedAgain() throws IOException {
        write(store, "line/object", random(2));

        store.delete("line/object");
        store.delete("line/object");

        assertThat(list("line", "")).isEmpty();
        assertThatThrownBy(() -> store.open("line/object"))
                .isInstanceOf(BadObjectException.class)
                .hasMessage("line/object is missing");
    }

    List<Entry> list(String folder, String after) throws IOException {
        List<Entry> entries = new ArrayList<>();
        store.list(folder, after, entries::add);
        return entries;
    }

    static void write(ObjectStore store, String path, byte[] content) throws IOException {
        try (Upload upload = store.create(path)) {
            upload.write(content);
            upload.commit();
        }
    }

    static byte[] read(ObjectStore store, String path) throws IOException {
        try (InputStream content = store.open(path)) {
            return content.readAllBytes();
        }
    }

    static byte[] random(int size) {
        byte[] bytes = new byte[size];
        new Random(size).nextBytes(bytes);
        return bytes;
    }
}
