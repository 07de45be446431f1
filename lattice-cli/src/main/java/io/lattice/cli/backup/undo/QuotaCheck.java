package io.lattice.cli.backup.undo;

import io.lattice.cli.client.EtcdClient;
import io.lattice.cli.terminal.Table;
import io.lattice.proto.etcdserverpb.StatusResponse;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.compression.Snappy;
import java.io.IOException;

/// Checks that the writes of a plan fit the tenant's storage quota. An undo that raised the NOSPACE
/// alarm would stop half way, and the compaction that ends the alarm would discard the remaining values.
///
/// The quota counts the history, which the store compresses in blocks with LZ4. The estimate uses
/// Snappy, which is available in Java and compresses about as well.
final class QuotaCheck {
    /// The size from which the store ends a block of its history.
    private static final int BLOCK_BYTES = 4 << 10;

    /// The most that netty's encoder takes at once.
    private static final int INPUT_BYTES_MAX = Short.MAX_VALUE;

    /// About what a change takes after compression, apart from its key and its value.
    private static final int CHANGE_BYTES = 32;

    private final EtcdClient cluster;
    private final String tenant;
    private final long neededBytes;

    /// Estimates the size of a plan's writes.
    QuotaCheck(EtcdClient cluster, String tenant, StepFile steps)
            throws IOException, InterruptedException {
        this.cluster = cluster;
        this.tenant = tenant;
        // The quota never refuses a deletion.
        boolean puts = steps.count(Verdict::isWrite) > steps.count(Verdict.DELETE::equals);
        this.neededBytes = puts ? storedBytes(steps.read(Verdict::isWrite)) : 0;
    }

    private static long storedBytes(Sequence<KeyStep> writes)
            throws IOException, InterruptedException {
        long bytes = 0;
        ByteBuf block = Unpooled.buffer();
        for (KeyStep write = writes.next(); write != null; write = writes.next()) {
            block.writeBytes(write.key().asReadOnlyByteBuffer())
                    .writeBytes(write.value().asReadOnlyByteBuffer());
            bytes += CHANGE_BYTES + (block.readableBytes() < BLOCK_BYTES ? 0 : drain(block));
        }
        bytes += drain(block);
        // The store's tables also have indexes and filters.
        return bytes + bytes / 10;
    }

    /// Empties a block, and returns its compressed size.
    private static int drain(ByteBuf block) {
        ByteBuf compressed = Unpooled.buffer(block.readableBytes());
        while (block.isReadable()) {
            int length = Math.min(INPUT_BYTES_MAX, block.readableBytes());
            new Snappy().encode(block.readSlice(length), compressed, length);
        }
        block.clear();
        return compressed.readableBytes();
    }

    /// Returns why the writes do not fit at this moment, or an empty string if they do.
    String refusal() throws IOException, InterruptedException {
        if (neededBytes == 0) {
            return "";
        }
        StatusResponse status = cluster.status();
        long quota = status.getDbSizeQuota();
        long total = status.getDbSize() + neededBytes;
        if (quota <= 0 || total <= quota) {
            return "";
        }
        // The suggested quota leaves a quarter more for the clients' own writes.
        long suggestedMib = Math.ceilDiv(total + total / 4, 1 << 20);
        return "this undo does not fit the storage quota, so nothing was written. It needs about %s, and tenant %s already uses %s of %s. Raise the quota with `lattice tenant set %s --stored-bytes %dMiB`, or undo a narrower prefix. Do not compact first, because that discards the old values."
                .formatted(
                        Table.bytes(neededBytes),
                        tenant,
                        Table.bytes(status.getDbSize()),
                        Table.bytes(quota),
                        tenant,
                        suggestedMib);
    }
}
