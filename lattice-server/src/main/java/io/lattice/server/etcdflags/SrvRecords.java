package io.lattice.server.etcdflags;

import io.lattice.gateway.wire.HostPort;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Hashtable;
import java.util.List;
import javax.naming.Context;
import javax.naming.NameNotFoundException;
import javax.naming.NamingEnumeration;
import javax.naming.NamingException;
import javax.naming.directory.Attribute;
import javax.naming.directory.InitialDirContext;
import org.jspecify.annotations.Nullable;

/// Asks DNS where a service is. The system says which servers to ask.
final class SrvRecords {
    private static final String KIND = "SRV";
    private static final Path SYSTEM = Path.of("/etc/resolv.conf");

    private SrvRecords() {}

    /// The places of a service.
    ///
    /// @param name such as `_etcd-server._tcp.example.com`, or without the domains that the system searches
    /// @return empty if there is no such service
    /// @throws NamingException if DNS doesn't answer
    static List<HostPort> of(String name) throws NamingException {
        List<HostPort> places = asked(name);
        for (String domain : places.isEmpty() ? searched() : List.<String>of()) {
            places = places.isEmpty() ? asked(name + "." + domain) : places;
        }
        return places;
    }

    /// The last line with `search` or `domain` counts.
    private static List<String> searched() {
        try {
            return Files.readAllLines(SYSTEM, StandardCharsets.ISO_8859_1).stream()
                    .map(line -> line.strip().split("\\s+", -1))
                    .filter(words -> words[0].equals("search") || words[0].equals("domain"))
                    .reduce((_, last) -> last)
                    .map(words -> Arrays.stream(words).skip(1).toList())
                    .orElse(List.of());
        } catch (IOException none) {
            return List.of();
        }
    }

    // DNS answers with texts, from which no objects are made. Its context wants a Hashtable.
    @SuppressWarnings({"BanJNDI", "JdkObsolete"})
    private static List<HostPort> asked(String name) throws NamingException {
        Hashtable<String, String> environment = new Hashtable<>();
        environment.put(Context.INITIAL_CONTEXT_FACTORY, "com.sun.jndi.dns.DnsContextFactory");
        InitialDirContext dns = new InitialDirContext(environment);
        try {
            return places(dns.getAttributes(name, new String[] {KIND}).get(KIND));
        } catch (NameNotFoundException none) {
            return List.of();
        } finally {
            dns.close();
        }
    }

    /// A record reads `PRIORITY WEIGHT PORT HOST.`; one that says that there is no service has the host `.`.
    private static List<HostPort> places(@Nullable Attribute records) throws NamingException {
        List<HostPort> places = new ArrayList<>();
        if (records == null) {
            return places;
        }
        NamingEnumeration<?> all = records.getAll();
        while (all.hasMore()) {
            String[] parts = String.valueOf(all.next()).split(" ", -1);
            HostPort place = HostPort.parse(parts[3].replaceFirst("\\.$", "") + ":" + parts[2]);
            if (place != null) {
                places.add(place);
            }
        }
        return places;
    }
}
