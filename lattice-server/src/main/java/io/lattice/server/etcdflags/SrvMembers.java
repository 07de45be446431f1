package io.lattice.server.etcdflags;

import io.lattice.gateway.wire.HostPort;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import javax.naming.NamingException;

/// The cluster members that `--discovery-srv` finds in DNS SRV records. The records contain no
/// member names, and `--name` gives a node only its own. Lattice nodes identify each other by name,
/// so every node derives the same names from the records. It uses the first of these forms that is
/// unique for all members: the first label of the host name, the full host name, or the host name
/// and port.
///
/// @param members the peer URLs by member name
record SrvMembers(Map<String, MemberUrl> members) {
    /// Looks up the members in DNS.
    ///
    /// @throws OptionException if there are none
    static SrvMembers find(GivenOptions options) throws OptionException {
        return new SrvMembers(named(asked(options)));
    }

    /// Queries the TLS and plain-text service names. As in etcd, one failed query is not an error
    /// if the other returns members.
    private static List<MemberUrl> asked(GivenOptions options) throws OptionException {
        String suffix =
                options.has("discovery-srv-name") ? "-" + options.text("discovery-srv-name") : "";
        List<MemberUrl> urls = new ArrayList<>();
        List<String> tried = new ArrayList<>();
        for (boolean secured : new boolean[] {true, false}) {
            String name =
                    "_etcd-server%s%s._tcp.%s"
                            .formatted(
                                    secured ? "-ssl" : "", suffix, options.text("discovery-srv"));
            try {
                SrvRecords.of(name).forEach(place -> urls.add(new MemberUrl(secured, place)));
                tried.add("there are no SRV records for " + name);
            } catch (NamingException e) {
                tried.add("the DNS lookup of %s failed (%s)".formatted(name, e.getMessage()));
            }
        }
        if (urls.isEmpty()) {
            throw OptionException.of(
                    "--discovery-srv found no members: %s. Each member needs an SRV record in DNS."
                            .formatted(String.join(", ", tried)));
        }
        return urls;
    }

    /// Names the members by the first unique form among: the first label of the host name, the full
    /// host name, and the host name with the port.
    private static Map<String, MemberUrl> named(List<MemberUrl> urls) throws OptionException {
        List<MemberUrl> sorted =
                urls.stream().sorted(Comparator.comparing(MemberUrl::toString)).toList();
        for (Function<HostPort, String> name :
                List.<Function<HostPort, String>>of(
                        place -> place.host().replaceFirst("\\..*", ""),
                        HostPort::host,
                        place -> place.host() + "-" + place.port())) {
            Map<String, MemberUrl> members = new LinkedHashMap<>();
            sorted.forEach(url -> members.put(name.apply(url.address()), url));
            if (members.size() == urls.size()) {
                return members;
            }
        }
        throw OptionException.of(
                "--discovery-srv: the SRV records list a member more than once: %s. Give each member one record, for either http or https."
                        .formatted(sorted));
    }

    /// Returns the name of the member with the given peer URL.
    ///
    /// @throws OptionException if there is no such member
    String nameOf(MemberUrl url) throws OptionException {
        return members.entrySet().stream()
                .filter(member ->
                        member.getValue().secured() == url.secured()
                                && member.getValue().isSamePlace(url))
                .findFirst()
                .map(Map.Entry::getKey)
                .orElseThrow(() ->
                        OptionException.of(
                                "--initial-advertise-peer-urls %s is not among the members in the SRV records: %s. Correct the URL, or add a record for this member."
                                        .formatted(url, members.values())));
    }
}
