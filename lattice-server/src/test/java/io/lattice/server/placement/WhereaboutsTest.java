package io.lattice.server.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.gateway.admission.Route;
import io.lattice.proto.peer.GroupState;
import java.util.Map;
import org.junit.jupiter.api.Test;

class WhereaboutsTest {
    private static final Route ROUTE = new Route(1, 5, 5, "id");

    private static Whereabouts withDataSince(long epoch) {
        GroupState.Builder group = GroupState.newBuilder();
        group.addKeyspacesBuilder()
                .setUsed(true)
                .getResidenceBuilder()
                .setTenantId(ROUTE.tenantId())
                .setSince(epoch);
        return new Whereabouts("g2", ROUTE, NameSurvey.of("acme", Map.of("g2", group.build()), 0));
    }

    @Test
    void aRestoredTenantIsReportedUntilItsGroupServesIt() {
        assertThat(withDataSince(0).problemOrDelay().getText())
                .isEqualTo("Tenant acme was restored, and serves no clients yet.");
        assertThat(withDataSince(0).problem()).isNull();
        assertThat(withDataSince(ROUTE.since()).problemOrDelay()).isNull();
    }

    @Test
    void nothingIsSaidAboutATenantWhoseGroupIsSilent() {
        assertThat(
                        new Whereabouts("g2", ROUTE, NameSurvey.of("acme", Map.of(), 0))
                                .problemOrDelay())
                .isNull();
    }
}
