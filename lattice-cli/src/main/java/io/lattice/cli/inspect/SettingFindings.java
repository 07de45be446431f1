package io.lattice.cli.inspect;

import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.proto.inspect.GroupReport;
import io.lattice.proto.inspect.NodeReport;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/// Finds the settings that differ between nodes, although they must agree. A node that does not report a
/// setting, such as an older one, is left out of its comparison.
record SettingFindings(List<NodeReport> reports, FindingList findings) {
    /// With different values of these, some node admits clients, refuses logins or stores backups in a way that
    /// was not meant.
    private static final Set<String> PROTECTIONS =
            Set.of(
                    "control_plane.mode",
                    "tenants.default_tenant",
                    "tenants.default_tenant_open",
                    "[tenants.tenant.*]",
                    "auth.token",
                    "auth.certificate_users",
                    "auth.jwt_sign_method",
                    "the JWT key",
                    "listeners.grpc.client_crl_path",
                    "[encryption]");

    /// Only the members of the first group use this key.
    private static final String BALANCING = "placement.automatic";

    private static final String ADVICE =
            "Use the same value on all nodes, and restart the changed nodes one at a time. An environment variable LATTICE_… overrides the configuration file.";

    void check() {
        Differences durabilities = new Differences();
        Differences settings = new Differences();
        for (NodeReport report : reports) {
            // The manifest may override durability.mode, so the modes in effect are compared.
            for (GroupReport group : report.getGroupsList()) {
                durabilities.add(group.getName(), group.getDurability(), report);
            }
            report.getVitals()
                    .getSharedSettingsMap()
                    .forEach((key, value) -> {
                        if (!key.equals(BALANCING) || isInFirstGroup(report)) {
                            settings.add(key, value, report);
                        }
                    });
        }
        durabilities
                .described()
                .forEach((group, values) ->
                        findings.problem(
                                "The members of group %s differ in durability.mode: %s."
                                        .formatted(group, values),
                                ADVICE));
        settings.described()
                .forEach((key, values) ->
                        findings.add(
                                PROTECTIONS.contains(key),
                                "",
                                "The nodes differ in %s: %s.".formatted(key, values),
                                ADVICE));
    }

    private static boolean isInFirstGroup(NodeReport report) {
        return report.getGroupsList().stream()
                .anyMatch(group -> group.getName().equals(StandaloneManifest.GROUP));
    }

    /// Collects which nodes have which value of each subject.
    private static final class Differences {
        private final Map<String, Map<String, Set<String>>> nodes = new TreeMap<>();

        void add(String subject, String value, NodeReport report) {
            nodes.computeIfAbsent(subject, _ -> new TreeMap<>())
                    .computeIfAbsent(value, _ -> new TreeSet<>())
                    .add(report.getNode());
        }

        /// Returns the subjects that have several values, each with a text such as "1 on n1, n2; 2 on n3".
        Map<String, String> described() {
            Map<String, String> described = new TreeMap<>();
            nodes.forEach((subject, values) -> {
                if (values.size() > 1) {
                    described.put(
                            subject,
                            values.entrySet().stream()
                                    .map(value ->
                                            value.getKey()
                                                    + " on "
                                                    + String.join(", ", value.getValue()))
                                    .collect(Collectors.joining("; ")));
                }
            });
            return described;
        }
    }
}
