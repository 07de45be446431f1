package io.lattice.server.adoption;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Map;
import org.junit.jupiter.api.Test;

class EtcdCountersTest {
    @Test
    void ownCallsAndEndedStreamsAreLeftOut() throws SourceException {
        String page =
                """
                # TYPE etcd_server_id gauge
                etcd_server_id{server_id="8e9e"} 1
                etcd_server_client_requests_total{client_api_version="3.6",type="unary"} 1.2e+06
                etcd_server_client_requests_total{client_api_version="lattice-7",type="unary"} 40
                etcd_server_client_requests_total{client_api_version="lattice-77",type="stream"} 2
                grpc_server_started_total{grpc_method="Watch",grpc_type="bidi_stream"} 9
                grpc_server_started_total{grpc_method="Put",grpc_type="unary"} 50
                grpc_server_handled_total{grpc_code="Canceled",grpc_method="Watch"} 4
                grpc_server_handled_total{grpc_code="Unavailable",grpc_method="Watch"} 2
                """;

        assertThat(EtcdCounters.parse(page, "lattice-7"))
                .isEqualTo(
                        new EtcdCounters(
                                "8e9e",
                                Map.of(
                                        "unary calls of client version 3.6",
                                        1_200_000L,
                                        "stream calls of client version lattice-77",
                                        2L),
                                Map.of("Watch", 3L),
                                true,
                                0));
    }

    @Test
    void keepalivesThatEndWhileThePageIsWrittenHideNoWatch() throws SourceException {
        String page =
                """
                etcd_server_id{server_id="8e9e"} 1
                grpc_server_started_total{grpc_method="LeaseKeepAlive"} 100
                grpc_server_started_total{grpc_method="Watch"} 2
                grpc_server_handled_total{grpc_code="OK",grpc_method="LeaseKeepAlive"} 103
                """;

        assertThat(EtcdCounters.parse(page, "lattice-7").streams()).isEqualTo(Map.of("Watch", 2L));
    }

    @Test
    void anotherPageIsNotTakenForAnIdleEtcd() {
        assertThatThrownBy(() -> EtcdCounters.parse("<html>Welcome</html>", "lattice-7"))
                .hasMessageContaining("does not lead to etcd's /metrics");
    }
}
