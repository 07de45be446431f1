package io.lattice.gateway.kv;

import com.google.protobuf.ByteString;
import io.lattice.gateway.rpc.Reply;
import io.lattice.proto.command.Command;
import io.lattice.proto.etcdserverpb.TxnResponse;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.query.AnswerPart;
import io.lattice.statemachine.query.LongAnswer;
import java.io.IOException;
import java.io.UncheckedIOException;

/// Builds the response of a transaction after it was applied, when the apply thread skipped
/// building it. The apply thread does so when the response is too large or too slow to build,
/// because other writes would have to wait. This class builds the response in one piece on the
/// thread pool for long reads. It serves only in-process calls from other services of this node;
/// remote clients get theirs through [ChunkedUnaryRead]. The responses of in-process calls are
/// small even if they need a long scan, for example to find the first waiter of a lock.
final class WholeTxnResponse {
    private WholeTxnResponse() {}

    /// Builds the response on a scan thread and sends it.
    ///
    /// @param before the newest revision before the transaction
    static void send(
            Command command,
            long before,
            ChunkedRead.ReadContext context,
            Reply<TxnResponse> reply) {
        context.lane().execute(() -> reply.guard(() -> reply.ok(build(command, before, context))));
    }

    private static TxnResponse build(
            Command command, long before, ChunkedRead.ReadContext context) {
        try (ReadView view = context.group().store().view()) {
            long sortBytes = context.reads().sortBytes();
            LongAnswer answer =
                    context.query(view)
                            .applied(context.keyspace(), command, before, sortBytes, () -> false);
            ByteString.Output encoded = ByteString.newOutput();
            PartWriter writer = new ProtobufParts(encoded);
            for (AnswerPart part = answer.next(ChunkedRead.PART_BYTES);
                    part != null;
                    part = answer.next(ChunkedRead.PART_BYTES)) {
                writer.write(part);
            }
            return TxnResponse.parseFrom(encoded.toByteString());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
