package io.lattice.cli.tenants;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.proto.admin.AdoptionStatus;
import org.junit.jupiter.api.Test;

final class AdoptStatusCommandTest {
    private static long shown(AdoptionStatus.State state, long copied, long reported) {
        AdoptionStatus.Builder status =
                AdoptionStatus.newBuilder().setState(state).setRevision(copied);
        status.getAdoptionBuilder().getReportBuilder().setRevision(reported);
        return AdoptStatusCommand.sourceRevision(status.build());
    }

    @Test
    void etcdIsShownBehindTheCopyOnlyOnceFollowingHasEnded() {
        assertThat(shown(AdoptionStatus.State.FOLLOWING, 9, 7)).isEqualTo(9);
        assertThat(shown(AdoptionStatus.State.FOLLOWING, 5, 7)).isEqualTo(7);
        assertThat(shown(AdoptionStatus.State.STOPPED, 9, 7)).isEqualTo(7);
        assertThat(shown(AdoptionStatus.State.SWITCHED, 9, 7)).isEqualTo(7);
    }
}
