package io.lattice.it.adoption;

import io.lattice.it.cluster.ServerProcess;
import io.lattice.it.cluster.TestCluster;
import io.lattice.it.cluster.Tools;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/// The real proxies that operators put in front of etcd.
enum Proxy {
    NGINX,
    HAPROXY_HTTP,
    HAPROXY_TCP,
    HAPROXY_TLS,
    GRPC_PROXY;

    private static final String NGINX_CONFIG =
            """
            daemon off;
            master_process off;
            pid nginx.pid;
            events {}
            http {
                access_log off;
                client_body_temp_path temp;
                fastcgi_temp_path temp;
                proxy_temp_path temp;
                scgi_temp_path temp;
                uwsgi_temp_path temp;
                server {
                    listen @address http2;
                    location / { grpc_pass @target; }
                }
            }
            """;

    private static final String HAPROXY_HTTP_CONFIG =
            """
            listen etcd
                mode http
                bind @address proto h2
                balance roundrobin
                server etcd @target proto h2 weight 8
                server second @second proto h2 weight 1
            """;

    private static final String HAPROXY_TCP_CONFIG =
            """
            listen etcd
                mode tcp
                bind @address
                server etcd @target
            """;

    private static final String HAPROXY_TLS_CONFIG =
            """
            global
                ssl-load-extra-del-ext
                ca-base @tls
                crt-base @tls
            listen etcd
                mode tcp
                bind @address ssl crt server.crt alpn h2,http/1.1
                server etcd @target ssl crt client.crt ca-file ca.crt alpn h2,http/1.1
            """;

    /// Starts the proxy on a loopback port, in front of an etcd's first member, or two in HAProxy's `mode http`. It may not listen yet.
    ServerProcess start(int port, TestCluster etcd, Path folder) throws IOException {
        Route route =
                new Route(
                        "127.0.0.1:" + port, URI.create(etcd.clientUrl(0)).getAuthority(), folder);
        List<String> command =
                switch (this) {
                    case NGINX ->
                            List.of(
                                    tool("nginx"),
                                    "-e",
                                    "stderr",
                                    "-p",
                                    folder.toString(),
                                    "-c",
                                    route.write(NGINX_CONFIG));
                    case HAPROXY_HTTP ->
                            haproxy(
                                    route.write(
                                            HAPROXY_HTTP_CONFIG.replace(
                                                    "@second",
                                                    URI.create(etcd.clientUrl(1)).getAuthority())));
                    case HAPROXY_TCP -> haproxy(route.write(HAPROXY_TCP_CONFIG));
                    case HAPROXY_TLS -> {
                        String tls = Objects.requireNonNull(etcd.tls()).folder().toString();
                        yield haproxy(route.write(HAPROXY_TLS_CONFIG.replace("@tls", tls)));
                    }
                    case GRPC_PROXY ->
                            List.of(
                                    Tools.pinned("etcd").toString(),
                                    "grpc-proxy",
                                    "start",
                                    "--listen-addr=" + route.address(),
                                    "--endpoints=" + route.target(),
                                    "--data-dir=" + folder);
                };
        return ServerProcess.start(name(), command, Map.of(), folder.resolve("proxy.log"));
    }

    private static List<String> haproxy(String config) {
        return List.of(tool("haproxy"), "-db", "-n", "100", "-f", config);
    }

    /// Returns a program that `scripts/install-test-needs` provides.
    private static String tool(String name) {
        return Tools.root().resolve(".tools").resolve(name).toString();
    }

    private record Route(String address, String target, Path folder) {
        /// Writes a configuration, and returns its path.
        String write(String template) throws IOException {
            return Files.writeString(
                            folder.resolve("proxy.conf"),
                            template.replace("@address", address).replace("@target", target))
                    .toString();
        }
    }
}
