// Package robustness runs the traffic, the faults and the validators of etcd's robustness suite.
// That suite's own driver cannot be used, because it needs gofail and reads etcd's write-ahead log.
package robustness

import (
	"context"
	"flag"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.etcd.io/etcd/tests/v3/framework/e2e"
	"go.etcd.io/etcd/tests/v3/robustness/client"
	"go.etcd.io/etcd/tests/v3/robustness/failpoint"
	"go.etcd.io/etcd/tests/v3/robustness/identity"
	"go.etcd.io/etcd/tests/v3/robustness/report"
	"go.etcd.io/etcd/tests/v3/robustness/traffic"
	"go.etcd.io/etcd/tests/v3/robustness/validate"
	"go.uber.org/zap"
	"go.uber.org/zap/zaptest"
	"golang.org/x/sync/errgroup"
)

// calmTime is how long the traffic runs before the fault, and again after it.
const calmTime = 4 * time.Second

var (
	round     = flag.Int("round", 0, "the number that selects the fault and the traffic")
	reportDir = flag.String("report-dir", "report", "where a failed round leaves the histories and the members' data")

	faults = []failpoint.Failpoint{
		failpoint.KillFailpoint, failpoint.MemberReplace, failpoint.BlackholePeerNetwork,
		laggingFollower{failpoint.BlackholeUntilSnapshot}, failpoint.DelayPeerNetwork, failpoint.DropPeerNetwork,
	}
	traffics = []struct {
		name string
		traffic.Traffic
	}{{"EtcdPutDeleteLease", traffic.EtcdPutDeleteLease}, {"Kubernetes", traffic.Kubernetes}, {"EtcdPut", traffic.EtcdPut}}
)

func TestMain(m *testing.M) {
	e2e.InitFlags()
	// Without the log, each write that times out doubles the states that the linearization has to try.
	traffic.RequestTimeout = 10 * time.Second
	m.Run()
}

// TestRound injects one fault into three members. Any 18 consecutive rounds combine each fault with each traffic.
func TestRound(t *testing.T) {
	fault, load := faults[*round%len(faults)], traffics[(*round+*round/len(faults))%len(traffics)]
	t.Logf("summary: %s under %s", fault.Name(), load.name)
	logger := zaptest.NewLogger(t)
	cluster, err := e2e.NewEtcdProcessCluster(t.Context(), t, e2e.WithIsPeerTLS(true), e2e.WithPeerProxy(true),
		e2e.WithSnapshotCount(100), e2e.WithSnapshotCatchUpEntries(100), e2e.WithWatchProcessNotifyInterval(100*time.Millisecond))
	require.NoError(t, err)
	evidence, err := report.NewTestReport(logger, *reportDir, report.ServerDataPaths(cluster),
		&report.TrafficDetail{ExpectUniqueRevision: load.ExpectUniqueRevision()})
	require.NoError(t, err)
	defer func() {
		assert.NoError(t, cluster.ConcurrentStop())
		assert.NoError(t, evidence.Finalize(t.Failed(), false))
	}()

	reports := record(t, logger, cluster, fault, load)
	evidence.SetClientReports(reports)

	assert.NoError(t, client.CheckEndOfTestHashKV(t.Context(), cluster))
	judge(t, logger, validate.Config{ExpectRevisionUnique: load.ExpectUniqueRevision()}, reports)
}

// record returns what the clients saw before, during and after the fault.
func record(t *testing.T, logger *zap.Logger, cluster *e2e.EtcdProcessCluster, fault failpoint.Failpoint, load traffic.Traffic) []report.ClientReport {
	began, ids := time.Now(), identity.NewIDProvider()
	callers, watchers := client.NewSet(ids, began), client.NewSet(ids, began)
	defer callers.Close()
	defer watchers.Close()
	injected, lastRevision := make(chan report.FailpointInjection, 1), make(chan int64, 1)

	tasks, ctx := errgroup.WithContext(t.Context())
	tasks.Go(func() error {
		return client.CollectClusterWatchEvents(ctx, client.CollectClusterWatchEventsParam{
			Lg: logger, Endpoints: cluster.EndpointsGRPC(), MaxRevisionChan: lastRevision, ClientSet: watchers,
		})
	})
	tasks.Go(func() error {
		time.Sleep(calmTime)
		var injection report.FailpointInjection
		// The traffic is judged even if the fault fails.
		defer func() { injected <- injection }()
		if result, err := failpoint.Inject(ctx, t, logger, cluster, fault, began, ids); assert.NoError(t, err) {
			injection = result.FailpointInjection
		}
		time.Sleep(calmTime)
		return nil
	})
	// A busy machine cannot promise a rate.
	rates := traffic.KeyValueMedium
	rates.MinimalQPS = 0
	profile := traffic.Profile{KeyValue: &rates, Watch: &traffic.WatchDefault, Compaction: &traffic.CompactionDefault}
	calls := traffic.SimulateTraffic(t.Context(), t, logger, cluster, profile, load, injected, callers)
	lastRevision <- report.OperationsMaxRevision(calls)
	assert.NoError(t, tasks.Wait())
	return slices.Concat(calls, watchers.Reports())
}

// laggingFollower restricts etcd's fault to a follower. The proxy blocks only a member's incoming connections,
// so a leader of Lattice would keep replicating, and never fall behind.
type laggingFollower struct{ failpoint.Failpoint }

func (laggingFollower) Name() string { return "blackholeUntilSnapshot" }

func (laggingFollower) Inject(ctx context.Context, t *testing.T, _ *zap.Logger, cluster *e2e.EtcdProcessCluster, _ time.Time, _ identity.Provider) ([]report.ClientReport, error) {
	follower := cluster.Procs[(cluster.WaitLeader(t)+1)%len(cluster.Procs)]
	return nil, failpoint.Blackhole(ctx, t, follower, cluster, true)
}
