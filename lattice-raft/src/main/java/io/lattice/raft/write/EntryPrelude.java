package io.lattice.raft.write;

import io.lattice.proto.command.Command;
import io.lattice.proto.command.Proposal;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Lets the leader put a command in front of those that a log entry carries. It sees the entries in log
/// order. It is called under the proposer's lock, and must not block.
@FunctionalInterface
public interface EntryPrelude {
    /// Returns the command that must be applied before an entry's proposals, or null. Nobody receives its
    /// outcome, and it is not proposed again if the entry fails.
    @Nullable Command before(long term, List<Proposal> proposals);
}
