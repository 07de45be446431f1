package io.lattice.gateway.rpc;

import io.lattice.raft.write.ProposalFailure;
import io.lattice.raft.write.Proposer;
import io.lattice.statemachine.txn.Outcome;
import io.lattice.statemachine.txn.Refusal;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/// Completes a unary call with the outcome of the Raft command that was proposed for it.
///
/// @param <T> the response type of the call and of its command
/// @param applied receives the response if the command was applied
/// @param unanswered builds and sends the response if the command was applied without producing
///     one, which happens when the response is too expensive to build on the apply thread; it
///     receives the latest revision before the command
public record CommandResponder<T>(Reply<T> reply, Consumer<T> applied, LongConsumer unanswered)
        implements Proposer.Completion {
    /// Creates a responder for a command whose response is small, and so is built during apply.
    public CommandResponder(Reply<T> reply, Consumer<T> applied) {
        this(reply, applied, _ -> reply.fail(ErrorMapper.status(Refusal.ANSWER_LOST)));
    }

    /// Creates a responder that sends the command's response unchanged.
    public CommandResponder(Reply<T> reply) {
        this(reply, reply::ok);
    }

    @Override
    @SuppressWarnings("unchecked") // a command has the response of the call that it stands for
    public void done(Outcome outcome) {
        switch (outcome) {
            case Outcome.Applied(var response, _) ->
                    reply.guard(() -> applied.accept((T) response));
            case Outcome.Unanswered(var before) -> reply.guard(() -> unanswered.accept(before));
            case Outcome.Refused(var refusal) -> reply.fail(ErrorMapper.status(refusal));
        }
    }

    @Override
    public void failed(ProposalFailure failure) {
        reply.fail(ErrorMapper.status(failure));
    }
}
