package io.lattice.server.etcdflags;

import io.lattice.cp.document.NameDistance;
import java.util.List;
import java.util.Set;

/// The parsed value of etcd's `--feature-gates` option, which toggles experimental features. All
/// known gates are accepted, but only `InitialCorruptCheck` has an effect. An unknown gate is an
/// error.
///
/// @param checksAtStart whether a node compares its data with its peers before it serves
record FeatureGates(boolean checksAtStart) {
    private static final String CHECKS_AT_START = "InitialCorruptCheck";

    private static final Set<String> KNOWN =
            Set.of(
                    "AllAlpha",
                    "AllBeta",
                    "CompactHashCheck",
                    "FastLeaseKeepAlive",
                    CHECKS_AT_START,
                    "LeaseCheckpoint",
                    "LeaseCheckpointPersist",
                    "PriorityRequest",
                    "SetMemberLocalAddr",
                    "StopGRPCServiceOnDefrag",
                    "TxnModeWriteWithSharedBuffer");

    /// Parses a list of `NAME=true` or `NAME=false` entries, one for each gate.
    static FeatureGates parse(List<String> gates) throws OptionException {
        boolean checksAtStart = true;
        for (String gate : gates) {
            int equals = gate.indexOf('=');
            String name = equals < 0 ? gate : gate.substring(0, equals).strip();
            String value = ValueKind.BOOLEAN.kept(gate.substring(equals + 1).strip());
            if (!KNOWN.contains(name)) {
                throw OptionException.of(
                        "--feature-gates: unknown feature gate \"%s\" (the gates are %s)%s"
                                .formatted(
                                        name,
                                        String.join(", ", KNOWN.stream().sorted().toList()),
                                        NameDistance.suggestion(name, KNOWN)));
            }
            if (equals < 0 || value == null) {
                throw OptionException.of(
                        "invalid value \"%s\" for --feature-gates: expected %s=true or %s=false"
                                .formatted(gate, name, name));
            }
            if (name.equals(CHECKS_AT_START)) {
                checksAtStart = value.equals("true");
            }
        }
        return new FeatureGates(checksAtStart);
    }
}
