package io.lattice.raft.peer;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class PeerSchemesTest {
    private static final String OWN = "host1:2380";
    private static final String OTHER = "host2:2380";

    private static void learn(PeerSchemes schemes, String ownScheme, String otherScheme) {
        String own = ownScheme + "://" + OWN;
        schemes.learn(List.of(own, otherScheme + "://" + OTHER), List.of(own));
    }

    @Test
    void aMemberIsDialledAsItsNewestUrlSays() {
        PeerSchemes schemes = PeerSchemes.byUrl(true);
        List<String> changed = new ArrayList<>();
        learn(schemes, "https", "http");
        assertThat(schemes.usesTls(OTHER)).isFalse();
        schemes.onChange(changed::add);

        learn(schemes, "https", "https");

        assertThat(schemes.usesTls(OTHER)).isTrue();
        assertThat(changed).containsExactly(OTHER);
    }

    @Test
    void urlsFromBeforeTheMoveToTlsLeadToNoPlainText() {
        PeerSchemes schemes = PeerSchemes.byUrl(true);

        learn(schemes, "http", "http");

        assertThat(schemes.usesTls(OTHER)).isTrue();
    }

    @Test
    void peersWithoutUrlsInTheConfigurationAreNeverDialledInPlainText() {
        PeerSchemes schemes = PeerSchemes.alwaysTls();

        learn(schemes, "https", "http");

        assertThat(schemes.usesTls(OTHER)).isTrue();
    }
}
