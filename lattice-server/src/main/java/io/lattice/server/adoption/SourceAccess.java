package io.lattice.server.adoption;

import io.lattice.gateway.security.CommandTls;
import io.lattice.proto.etcdserverpb.AuthenticateRequest;
import io.lattice.proto.store.Adoption;
import io.lattice.raft.files.TextFiles;
import io.lattice.server.backup.objects.FileFailures;
import io.lattice.server.config.SourceConfig;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The endpoints of an etcd and the credentials for it, as its files had them at one time. Immutable.
final class SourceAccess {

    private final SourceConfig config;
    private final @Nullable SslContext tls;
    private final @Nullable AuthenticateRequest login;
    private final String label;

    /// Reads the files of a source.
    SourceAccess(Map<String, SourceConfig> sources, Adoption adoption) throws IOException {
        String name = adoption.getSource();
        SourceConfig found = sources.get(name);
        if (found == null) {
            throw new SourceException(
                    "the node's configuration has no section [sources.%s] (configured sources: %s). Check the name, or add the section on every node and restart them one at a time."
                            .formatted(
                                    name,
                                    sources.isEmpty()
                                            ? "none"
                                            : String.join(", ", new TreeSet<>(sources.keySet()))));
        }
        boolean secure =
                Stream.concat(found.endpoints().stream(), found.metricsUrls().stream())
                        .anyMatch(url -> "https".equals(url.getScheme()));
        this.label = "lattice-%x".formatted(adoption.getId());
        this.tls =
                secure
                        ? CommandTls.context(found.ca(), found.certificate(), found.key(), true)
                        : null;
        this.login = login(found);
        this.config = found;
    }

    private static @Nullable AuthenticateRequest login(SourceConfig config) throws IOException {
        Path file = config.password();
        if (file == null) {
            return null;
        }
        try {
            String password =
                    TextFiles.read(file, StandardCharsets.UTF_8).lines().findFirst().orElse("");
            return AuthenticateRequest.newBuilder()
                    .setName(config.user())
                    .setPassword(password)
                    .build();
        } catch (CharacterCodingException e) {
            throw new IOException(file + ": the password file is not valid UTF-8", e);
        } catch (IOException e) {
            throw new IOException(file + ": " + FileFailures.reason(e), e);
        }
    }

    SourceConfig config() {
        return config;
    }

    /// Returns a reader of the members' metrics. The caller closes it.
    SourceMetrics openMetrics() {
        return new SourceMetrics(tls, config.metricsUrls(), label);
    }

    /// Creates the connection to an endpoint, without connecting yet. The caller closes it.
    SourceMember connect(URI endpoint) {
        return new SourceMember(endpoint, tls, login, label);
    }
}
