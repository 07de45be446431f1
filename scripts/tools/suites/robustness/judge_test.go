package robustness

import (
	"slices"
	"testing"
	"time"
	_ "unsafe" // for go:linkname

	"github.com/anishathalye/porcupine"
	"github.com/stretchr/testify/require"
	"go.etcd.io/etcd/tests/v3/robustness/model"
	"go.etcd.io/etcd/tests/v3/robustness/report"
	"go.etcd.io/etcd/tests/v3/robustness/validate"
	"go.uber.org/zap"
)

// etcd's public function runs these validators only if it is given the whole log.
// The compiler does not check their signatures, so compare them when you upgrade the module.

//go:linkname categorize go.etcd.io/etcd/tests/v3/robustness/validate.prepareAndCategorizeOperations
func categorize([]report.ClientReport) (linearizable, oldReads, others []porcupine.Operation)

//go:linkname validateWatches go.etcd.io/etcd/tests/v3/robustness/validate.validateWatchError
func validateWatches(*zap.Logger, validate.Config, []report.ClientReport, *model.EtcdReplay) error

//go:linkname validateOldReads go.etcd.io/etcd/tests/v3/robustness/validate.validateSerializableOperationsError
func validateOldReads(*zap.Logger, []porcupine.Operation, *model.EtcdReplay) error

// judge runs etcd's validators of linearizability, watches and reads of old revisions.
func judge(t *testing.T, logger *zap.Logger, config validate.Config, reports []report.ClientReport) {
	require.NoError(t, validate.ValidateAndReturnVisualize(logger, config, reports, nil, 5*time.Minute).Error())
	writes, err := history(reports)
	require.NoError(t, err)
	replay := model.NewReplay(writes)
	calls, oldReads, _ := categorize(reports)
	require.NoError(t, validateWatches(logger, config, reports, replay))
	require.NoError(t, validateOldReads(logger, oldReads, replay))

	t.Log("A watch response is now removed on purpose, and the validator has to report it.")
	require.ErrorContains(t, validateWatches(zap.NewNop(), config, withLostResponse(reports), replay), "broke Reliable")
	t.Logf("summary: %d calls, %d revisions, %d old reads", len(calls), len(writes), len(oldReads))
}

// withLostResponse returns one watch without the second of its responses with events, or nil if no watch has three.
func withLostResponse(reports []report.ClientReport) []report.ClientReport {
	for _, client := range reports {
		for _, watch := range client.Watch {
			responses := slices.DeleteFunc(slices.Clone(watch.Responses), func(r model.WatchResponse) bool { return len(r.Events) == 0 })
			if len(responses) >= 3 {
				watch.Responses = slices.Delete(responses, 1, 2)
				return []report.ClientReport{{Watch: []model.WatchOperation{watch}}}
			}
		}
	}
	return nil
}
