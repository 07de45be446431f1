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

/// Looks up DNS SRV records, using the system's name servers and search domains.
final class SrvRecords {
    private static final String KIND = "SRV";
    private static final Path SYSTEM = Path.of("/etc/resolv.conf");

    private SrvRecords() {}

    /// Returns the addresses of a service.
    ///
    /// @param name a name such as `_etcd-server._tcp.example.com`; it may omit a system search
    ///     domain
    /// @return the addresses, or an empty list if there is no such service
    /// @throws NamingException if DNS does not respond
    static List<HostPort> of(String name) throws NamingException {
        List<HostPort> places = asked(name);
        for (String domain : places.isEmpty() ? searched() : List.<String>of()) {
            places = places.isEmpty() ? asked(name + "." + domain) : places;
        }
        return places;
    }

    /// Returns the search domains, from the last `search` or `domain` line of `resolv.conf`.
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

    // DNS returns only strings, so JNDI creates no objects from them. Its context requires a
    // Hashtable.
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

    /// Parses records of the form `PRIORITY WEIGHT PORT HOST.`. The host `.` means that there is no
    /// service.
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
