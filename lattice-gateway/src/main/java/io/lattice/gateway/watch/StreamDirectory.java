package io.lattice.gateway.watch;

import com.google.protobuf.ByteString;
import io.grpc.Attributes;
import io.lattice.gateway.security.ClientName;
import io.lattice.gateway.wire.ClientAddresses;
import io.lattice.proto.inspect.WatchStreamSummary;
import io.lattice.proto.inspect.WatchedRange;
import io.lattice.proto.inspect.WatchersResponse;
import io.lattice.statemachine.inspect.Prefixes;
import io.lattice.statemachine.mvcc.KeyRange;
import io.lattice.statemachine.mvcc.RecordCodec;
import io.lattice.statemachine.watch.Subscriber;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/// The open watch streams of one Raft group, in the order in which they were opened. Thread-safe.
final class StreamDirectory {
    private static final int PAGE_STREAMS_MAX = 100;
    private static final int RANGES_MAX = 10;
    private static final int KEY_BYTES_MAX = 256;

    private final Map<WatchStream, Listed> streams = new ConcurrentHashMap<>();
    private final AtomicLong opened = new AtomicLong();

    private record Listed(WatchStream stream, long number, int keyspace, Attributes client) {}

    void add(WatchStream stream, int keyspace, Attributes client) {
        streams.put(stream, new Listed(stream, opened.incrementAndGet(), keyspace, client));
    }

    void remove(WatchStream stream) {
        streams.remove(stream);
    }

    Set<WatchStream> all() {
        return streams.keySet();
    }

    /// Describes a page of a keyspace's streams.
    ///
    /// @param from the position among these streams at which the page begins
    CompletableFuture<WatchersResponse.Builder> describe(int keyspace, long from) {
        List<Listed> own =
                streams.values().stream()
                        .filter(listed -> listed.keyspace() == keyspace)
                        .sorted(Comparator.comparingLong(Listed::number))
                        .toList();
        int first = Math.clamp(from, 0, own.size());
        int end = Math.min(first + PAGE_STREAMS_MAX, own.size());
        CompletableFuture<WatchersResponse.Builder> page =
                CompletableFuture.completedFuture(
                        WatchersResponse.newBuilder()
                                .setTotal(own.size())
                                .setNext(end < own.size() ? end : 0));
        for (Listed listed : own.subList(first, end)) {
            page =
                    page.thenCombine(
                            listed.stream().describe(),
                            (response, stream) ->
                                    response.addStreams(
                                            stream.setClient(
                                                            Objects.requireNonNullElse(
                                                                    listed.client()
                                                                            .get(ClientName.COMMON),
                                                                    ""))
                                                    .setAddress(
                                                            ClientAddresses.of(listed.client()))));
        }
        return page;
    }

    /// Describes a stream. Runs on the stream's thread.
    static WatchStreamSummary.Builder describe(Subscriber subscriber, Collection<Watch> watches) {
        WatchStreamSummary.Builder stream =
                WatchStreamSummary.newBuilder()
                        .setWatchers(subscriber.watchers())
                        .setBehindRevisions(subscriber.revisionsBehind());
        watches.stream()
                .limit(RANGES_MAX)
                .forEach(watch -> stream.addRanges(range(watch.watcher().range())));
        return stream;
    }

    private static WatchedRange range(KeyRange range) {
        WatchedRange.Builder watched = WatchedRange.newBuilder().setKey(shortened(range.lower()));
        if (!range.isSingle()) {
            ByteString end = shortened(range.upper());
            watched.setRangeEnd(end.isEmpty() ? Prefixes.end(end) : end);
        }
        return watched.build();
    }

    private static ByteString shortened(byte[] key) {
        ByteString whole = RecordCodec.userKey(key);
        return whole.substring(0, Math.min(whole.size(), KEY_BYTES_MAX));
    }
}
