package io.lattice.server.backup.shipping;

import io.lattice.server.backup.objects.BadObjectException;
import io.lattice.server.backup.objects.ObjectStore;
import io.lattice.server.backup.objects.Upload;
import io.lattice.server.time.Durations;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/// Makes calls to the object store on companion threads. A network file system
/// or a bucket can block a call for any time. The calling thread must nevertheless be able to
/// release its view of the node's store, and to report the failure.
final class GuardedCalls implements AutoCloseable {

    private static final Duration CALL_TIME_MAX = Duration.ofMinutes(2);
    private static final long POLL_MS = 200;

    /// Further calls fail. The callers are fewer, so only abandoned calls that hang reach this limit.
    private static final int THREADS_MAX = 256;

    /// An upload is buffered in memory, so only a few at a time may grow beyond this size.
    private static final int SMALL_BYTES_MAX = 256 << 10;

    private final Destination destination;
    private final ThreadPoolExecutor companion;
    private final Semaphore largeUploads;

    GuardedCalls(Destination destination, String threadName, int largeUploadsMax) {
        this.destination = destination;
        this.largeUploads = new Semaphore(largeUploadsMax, true);
        this.companion =
                new ThreadPoolExecutor(
                        0,
                        THREADS_MAX,
                        15,
                        TimeUnit.SECONDS,
                        new SynchronousQueue<>(),
                        Thread.ofPlatform().name(threadName).daemon().factory());
    }

    /// Returns a store whose calls can be abandoned.
    ///
    /// @param check runs while a call waits, and abandons the call by throwing
    ObjectStore store(Runnable check) {
        return new Store(check);
    }

    private interface Call<T> {
        T on(ObjectStore store) throws IOException;
    }

    private interface Action {
        void on(ObjectStore store) throws IOException;
    }

    private <T> Future<T> submit(Call<T> call) throws IOException {
        try {
            return companion.submit(() -> call.on(destination.store()));
        } catch (RejectedExecutionException e) {
            if (companion.isShutdown()) {
                throw new CancellationException("the node stops");
            }
            throw new IOException("an earlier request to the backup's location still hangs", e);
        }
    }

    private <T> T await(Future<T> result, Runnable check) throws IOException {
        long deadline = System.nanoTime() + CALL_TIME_MAX.toNanos();
        try {
            while (true) {
                try {
                    return result.get(POLL_MS, TimeUnit.MILLISECONDS);
                } catch (TimeoutException e) {
                    check.run();
                    if (System.nanoTime() - deadline > 0) {
                        throw new IOException(
                                "the backup's location has not responded for "
                                        + Durations.format(CALL_TIME_MAX),
                                e);
                    }
                }
            }
        } catch (ExecutionException e) {
            Throwable cause = e.getCause();
            if (cause instanceof BadObjectException bad) {
                throw bad;
            }
            throw new IOException(
                    cause instanceof IOException ? cause.getMessage() : String.valueOf(cause), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new CancellationException("the node stops");
        } finally {
            result.cancel(true);
        }
    }

    @Override
    public void close() {
        companion.shutdown();
    }

    private final class Store implements ObjectStore {

        private final Runnable check;

        Store(Runnable check) {
            this.check = check;
        }

        private <T> T call(Call<T> call) throws IOException {
            return await(submit(call), check);
        }

        private void run(Action action) throws IOException {
            var _ =
                    call(store -> {
                        action.on(store);
                        return true;
                    });
        }

        @Override
        public Upload create(String path) throws IOException {
            return new GuardedUpload(this, call(store -> store.create(path)));
        }

        @Override
        public InputStream open(String path) throws IOException {
            return new GuardedDownload(this, call(store -> store.open(path)));
        }

        @Override
        public Page page(String folder, String prefix, String after, String token)
                throws IOException {
            return call(store -> store.page(folder, prefix, after, token));
        }

        @Override
        public void delete(String path) throws IOException {
            run(store -> store.delete(path));
        }

        @Override
        public void removeEmptyFolder(String folder) throws IOException {
            run(store -> store.removeEmptyFolder(folder));
        }

        @Override
        public void discardUploads(String folder, Instant before) throws IOException {
            run(store -> store.discardUploads(folder, before));
        }

        @Override
        public @Nullable Instant clock() throws IOException {
            return call(store -> Optional.ofNullable(store.clock())).orElse(null);
        }

        @Override
        public String keyId() throws IOException {
            return call(ObjectStore::keyId);
        }

        @Override
        public boolean hasKeyAsNewAs(String keyId) throws IOException {
            return call(store -> store.hasKeyAsNewAs(keyId));
        }

        @Override
        public boolean hasVanished(String folder) throws IOException {
            return call(store -> store.hasVanished(folder));
        }

        @Override
        public void close() {
            // The destination owns the real store.
        }
    }

    /// The calls lock the download, because an abandoned one may still run when the download is closed.
    private final class GuardedDownload extends InputStream {
        private final Store store;
        private final InputStream download;

        GuardedDownload(Store store, InputStream download) {
            this.store = store;
            this.download = download;
        }

        @Override
        public int read() throws IOException {
            return store.call(_ -> {
                synchronized (download) {
                    return download.read();
                }
            });
        }

        @Override
        public int read(byte[] bytes, int offset, int length) throws IOException {
            return store.call(_ -> {
                synchronized (download) {
                    return download.read(bytes, offset, length);
                }
            });
        }

        @Override
        public void close() throws IOException {
            var _ =
                    submit(_ -> {
                        synchronized (download) {
                            download.close();
                        }
                        return true;
                    });
        }
    }

    /// The calls lock the upload, because an abandoned one may still run when the upload is closed.
    private final class GuardedUpload extends Upload {
        private final Store store;
        private final Upload upload;
        private long written;
        private boolean large;

        GuardedUpload(Store store, Upload upload) {
            this.store = store;
            this.upload = upload;
        }

        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
            written += length;
            try {
                while (written > SMALL_BYTES_MAX && !large) {
                    store.check.run();
                    large = largeUploads.tryAcquire(POLL_MS, TimeUnit.MILLISECONDS);
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new CancellationException("the node stops");
            }
            store.run(_ -> {
                synchronized (upload) {
                    upload.write(bytes, offset, length);
                }
            });
        }

        @Override
        public void expect(long bytes) {
            upload.expect(bytes);
        }

        @Override
        public void commit() throws IOException {
            store.run(_ -> {
                synchronized (upload) {
                    upload.commit();
                }
            });
        }

        /// Does not wait, because the caller may have to release its view. A later upkeep removes what a
        /// failure here leaves.
        @Override
        public void close() throws IOException {
            if (large) {
                large = false;
                largeUploads.release();
            }
            var _ =
                    submit(_ -> {
                        synchronized (upload) {
                            upload.close();
                        }
                        return true;
                    });
        }
    }
}
