package io.lattice.it.maintenance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import io.lattice.it.Clusters;
import io.lattice.it.Needs;
import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.Etcdctl;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.NodeClient;
import io.lattice.it.cluster.TestCluster;
import io.lattice.proto.etcdserverpb.CompactionRequest;
import io.lattice.proto.etcdserverpb.PutRequest;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.RequestOp;
import io.lattice.proto.etcdserverpb.StatusResponse;
import io.lattice.proto.etcdserverpb.TxnRequest;
import java.time.Duration;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// What a node does for its history and tells of its size.
class MaintenanceTest {
    @RegisterExtension static final Clusters CLUSTERS = new Clusters();

    private static final Duration LIMIT = Duration.ofSeconds(60);
    private static final int TXN_OPS = 5_000;
    private static final int TXNS = 40;

    /// Long enough for a busy machine to answer all else.
    private static final int TIMEOUT_MS = 1_000;

    private static final String SETTINGS =
            """
            [raft]
            election_timeout_min_ms = 100
            election_timeout_max_ms = 200
            [limits]
            request_timeout_ms = %d
            txn_ops = %d
            [tenants.tenant.unused]
            backend_quota_bytes = 0
            [tenants.tenant.brief]
            auto_compaction_retention = "1s"
            """
                    .formatted(TIMEOUT_MS, TXN_OPS);

    private static TestCluster lattice;

    @BeforeAll
    static void start() {
        lattice = CLUSTERS.plain("lattice", new LatticeKind(SETTINGS), 1);
    }

    private static PutRequest put(int value) {
        ByteString key = ByteString.copyFromUtf8("k");
        return PutRequest.newBuilder()
                .setKey(key)
                .setValue(ByteString.copyFromUtf8("" + value))
                .build();
    }

    private static RangeRequest at(long revision) {
        return RangeRequest.newBuilder().setKey(put(0).getKey()).setRevision(revision).build();
    }

    /// etcdctl divides by the size.
    @Test
    @Tag(Needs.GO)
    void statusOfATenantThatStoresNothingHasTheFieldsThatEtcdFills() {
        StatusResponse status = lattice.client(0).naming("unused").status();

        assertThat(status.getDbSize()).isEqualTo(20_480);
        assertThat(status.getDbSizeInUse()).isBetween(1L, status.getDbSize());
        assertThat(status.getDbSizeQuota()).isEqualTo(-1);
        assertThat(status.getRaftIndex()).isPositive();
        assertThat(status.getRaftAppliedIndex()).isPositive();
        assertThat(status.getRaftTerm()).isPositive();
        assertThat(status.getHeader().getRevision()).isEqualTo(1);
        assertThat(Etcdctl.of(lattice, 0).run("endpoint", "status").orThrow().out())
                .contains("3.7.3");
    }

    @Test
    void historyIsCompactedForTheTenantThatWantsIt() {
        NodeClient usual = lattice.client(0);
        NodeClient brief = usual.naming("brief");
        long kept = usual.kv(10).put(put(1)).getHeader().getRevision();
        long gone = brief.kv(10).put(put(1)).getHeader().getRevision();
        brief.kv(10).put(put(2));

        Await.until(
                "the first revision is compacted",
                LIMIT,
                () -> {
                    try {
                        brief.kv(10).range(at(gone));
                        return false;
                    } catch (StatusRuntimeException e) {
                        return e.getMessage().contains("required revision has been compacted");
                    }
                },
                lattice::logTails);

        usual.kv(10).put(put(2));
        assertThat(usual.kv(10).range(at(kept)).getKvs(0).getValue().toStringUtf8()).isEqualTo("1");
        assertThat(brief.kv(10).range(at(0)).getKvs(0).getValue().toStringUtf8()).isEqualTo("2");
        assertThat(lattice.logTails())
                .contains("starting auto periodic compaction: tenant=brief revision=" + (gone + 1))
                .contains("compact-period=1s");
    }

    /// The history is so long that its end comes after the request timeout.
    @Test
    @Tag("faults")
    void physicalCompactionIsAnsweredWhenItIsDone() {
        NodeClient client = lattice.client(0);
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        for (int i = 0; i < TXN_OPS; i++) {
            ByteString key = ByteString.copyFromUtf8("many/" + i);
            txn.addSuccess(
                    RequestOp.newBuilder().setRequestPut(PutRequest.newBuilder().setKey(key)));
        }
        for (int i = 0; i < TXNS; i++) {
            try {
                var _ = client.kv(60).txn(txn.build());
            } catch (StatusRuntimeException late) {
                // It is applied nevertheless, and all that counts is that there is much.
                assertThat(late).hasMessageContaining("request timed out");
            }
        }
        Await.until("all is applied", LIMIT, () -> client.linearizableProbe().hasHeader());
        long compacted = client.status().getHeader().getRevision();

        client.kv(60)
                .compact(
                        CompactionRequest.newBuilder()
                                .setRevision(compacted)
                                .setPhysical(true)
                                .build());

        assertThatThrownBy(() -> client.kv(10).range(at(compacted - 1)))
                .hasMessageContaining("required revision has been compacted");
    }
}
