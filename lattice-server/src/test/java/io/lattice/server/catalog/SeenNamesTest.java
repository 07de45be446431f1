package io.lattice.server.catalog;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.cp.manifest.Manifest;
import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.cp.policy.LeaseTtlPolicy;
import io.lattice.cp.policy.QuotaPolicy;
import io.lattice.proto.peer.NameRecord;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Nodes that have seen different parts of a name's history.
class SeenNamesTest {
    private static Manifest manifest(String tenant, String identity) {
        Duration ttl = Duration.ofMinutes(1);
        return new StandaloneManifest(
                        Map.of(
                                tenant,
                                new StandaloneManifest.Entry(
                                        new Manifest.Access(Set.of(identity), Set.of()),
                                        new LeaseTtlPolicy(ttl, ttl, ttl),
                                        QuotaPolicy.UNLIMITED)),
                        List.of(new Manifest.Replica("n1", "h1:2380")))
                .current();
    }

    @Test
    void aNodeThatMissedTheRemovalLearnsOfItUntilTheOwnerReturns(@TempDir Path directory)
            throws IOException {
        SeenNames witness = new SeenNames(directory, "default");
        SeenNames late = new SeenNames(directory, "default");
        witness.update(manifest("acme", "first"));
        witness.update(manifest("other", "other"));
        late.update(manifest("acme", "second"));

        assertThat(late.learn(witness.gone(NameRecord.Kind.TENANT))).isTrue();
        late.update(manifest("acme", "second"));
        assertThat(late.hasNewOwner("acme")).isTrue();

        late.update(manifest("acme", "first"));
        assertThat(late.hasNewOwner("acme")).isFalse();
        assertThat(late.learn(witness.gone(NameRecord.Kind.TENANT))).isFalse();
    }
}
