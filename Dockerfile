# docker build -t lattice:latest .
# docker run -d --name lattice -p 2379:2379 -p 9090:9090 \
#     -v /etc/lattice:/etc/lattice:ro -v /var/lib/lattice:/var/lib/lattice \
#     lattice:latest start --config /etc/lattice/lattice.toml
#
# A cluster also needs -p 2380:2380, and cluster.node_id in the configuration: docs/install.md.
#
# The image holds the distribution of `make build-release`, with its own Java runtime, and etcdctl and etcdutl. The
# process runs as user 10001, which has to own /var/lib/lattice on the host and be able to read /etc/lattice.
#
# The licences and the SBOM are in /opt/lattice: NOTICE, licenses/ and sbom.cdx.json.
# The build arguments VERSION, REVISION and SOURCE become OCI labels.
#
# In place of etcd's image, for pods and commands that run `etcd` as root:
#
# docker build --target etcd -t lattice-etcd:latest .
FROM eclipse-temurin:25-jdk-noble AS build
RUN apt-get update \
    && apt-get install -y --no-install-recommends gcc git golang-go libc6-dev maven \
    && rm -rf /var/lib/apt/lists/*
WORKDIR /src
COPY . .
RUN scripts/tools/build etcd etcdctl etcdutl \
    && scripts/licenses --go /src/etcd-licenses .tools/etcd .tools/etcdctl .tools/etcdutl \
    && scripts/dist

FROM debian:trixie-slim AS program
COPY --from=build /src/dist/lattice /opt/lattice
COPY --from=build /src/.tools/etcdctl /src/.tools/etcdutl /usr/local/bin/
COPY --from=build /src/etcd-licenses /usr/local/share/doc/etcd-tools
RUN ln -s /opt/lattice/bin/lattice /opt/lattice/bin/etcd /usr/local/bin/
EXPOSE 2379 2380 9090
STOPSIGNAL SIGTERM
ARG VERSION
ARG REVISION
ARG SOURCE
LABEL org.opencontainers.image.title="Lattice" \
    org.opencontainers.image.description="An etcd v3 compatible, Raft-replicated key-value store" \
    org.opencontainers.image.licenses="Apache-2.0" \
    org.opencontainers.image.version="$VERSION" \
    org.opencontainers.image.revision="$REVISION" \
    org.opencontainers.image.source="$SOURCE"

FROM program AS etcd
# bin/etcd hands `etcd grpc-proxy` and `etcd gateway` over to this real etcd.
COPY --from=build /src/.tools/etcd /opt/lattice/libexec/etcd
WORKDIR /var/lib/etcd
CMD ["etcd"]

FROM program
RUN groupadd --system --gid 10001 lattice \
    && useradd --system --uid 10001 --gid lattice --home-dir /var/lib/lattice --shell /usr/sbin/nologin lattice \
    && install -d -o lattice -g lattice -m 0700 /var/lib/lattice
USER 10001:10001
VOLUME /var/lib/lattice
# A published port does not reach the container's loopback interface. telemetry.metrics_bind overrides this address.
ENV LATTICE_DEFAULT_METRICS_BIND=0.0.0.0:9090
# The check needs no certificate, and passes while the node waits for its peers. Set the variables to match
# telemetry.metrics_bind.
ENV HEALTHCHECK_HOST=127.0.0.1 HEALTHCHECK_PORT=9090
HEALTHCHECK --interval=10s --timeout=10s --start-period=5m --retries=6 CMD ["bash", "-c", \
    "exec 3<>/dev/tcp/$HEALTHCHECK_HOST/$HEALTHCHECK_PORT && printf 'GET /healthz HTTP/1.0\\r\\n\\r\\n' >&3 && read -r _ status _ <&3 && [[ $status == 200 ]]"]
ENTRYPOINT ["/usr/local/bin/lattice"]
CMD ["start", "--config", "/etc/lattice/lattice.toml"]
