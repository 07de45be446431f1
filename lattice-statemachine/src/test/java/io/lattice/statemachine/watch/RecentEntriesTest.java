package io.lattice.statemachine.watch;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.proto.store.BackupMark;
import io.lattice.proto.store.Residence;
import io.lattice.statemachine.auth.AuthState;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.keyspace.Keyspaces;
import io.lattice.statemachine.keyspace.Revision;
import java.util.List;
import org.junit.jupiter.api.Test;

class RecentEntriesTest {
    private static final int KEYSPACE = 1;

    private final RecentEntries entries = new RecentEntries();
    private Keyspaces state = Keyspaces.NONE;

    @Test
    void revisionsThatAMoveHasCopiedAreNotRecent() {
        apply(1, 2, Residence.State.SERVING);
        apply(2, 1, Residence.State.INCOMING);
        apply(3, 50, Residence.State.INCOMING);
        apply(4, 60, Residence.State.SERVING);
        apply(5, 61, Residence.State.SERVING);

        assertThat(entries.of(state.get(KEYSPACE)))
                .containsExactly(new RecentEntries.Entry(KEYSPACE, 5, 60));
    }

    private void apply(long index, long revision, Residence.State residence) {
        Keyspaces before = state;
        state =
                state.with(
                        new Keyspace(
                                KEYSPACE,
                                revision,
                                Revision.NEVER_COMPACTED,
                                List.of(),
                                AuthState.EMPTY,
                                0,
                                BackupMark.getDefaultInstance(),
                                Residence.newBuilder().setState(residence).build()));
        entries.add(index, before, state);
    }
}
