package robustness

import (
	"fmt"
	"maps"

	"go.etcd.io/etcd/tests/v3/robustness/model"
	"go.etcd.io/etcd/tests/v3/robustness/report"
)

// changes has the puts and deletes of each revision.
type changes map[int64][]model.EtcdOperation

// history stands in for etcd's log. It returns one unconditional transaction for each revision.
// Watch events supply only the revisions without an acknowledged transaction: revoked leases and writes without a response.
func history(reports []report.ClientReport) ([]model.EtcdRequest, error) {
	known := changes{}
	for _, client := range reports {
		for _, watch := range client.Watch {
			if watch.Request.Key == "" && watch.Request.WithPrefix {
				maps.Copy(known, watched(watch))
			}
		}
	}
	for _, client := range reports {
		maps.Copy(known, acknowledged(client))
	}
	var writes []model.EtcdRequest
	for revision := int64(2); len(writes) < len(known); revision++ {
		if known[revision] == nil {
			return nil, fmt.Errorf("revision %d was neither acknowledged nor watched on any member", revision)
		}
		writes = append(writes, model.EtcdRequest{Type: model.Txn, Txn: &model.TxnRequest{OperationsOnSuccess: known[revision]}})
	}
	return writes, nil
}

func watched(watch model.WatchOperation) changes {
	found := changes{}
	for _, response := range watch.Responses {
		for _, event := range response.Events {
			found[event.Revision] = append(found[event.Revision], model.EtcdOperation{
				Type: event.Type, Put: model.PutOptions{Key: event.Key, Value: event.Value}, Delete: model.DeleteOptions{Key: event.Key},
			})
		}
	}
	return found
}

func acknowledged(client report.ClientReport) changes {
	found := changes{}
	for _, call := range client.KeyValue {
		request, response := call.Input.(model.EtcdRequest), call.Output.(model.MaybeEtcdResponse)
		if response.Txn == nil {
			continue
		}
		operations := request.Txn.OperationsOnSuccess
		if response.Txn.Failure {
			operations = request.Txn.OperationsOnFailure
		}
		for i, operation := range operations {
			if operation.Type == model.PutOperation || response.Txn.Results[i].Deleted > 0 {
				// The history has no grants, and the model ignores a put whose lease it does not know.
				operation.Put.LeaseID = 0
				found[response.Revision] = append(found[response.Revision], operation)
			}
		}
	}
	return found
}
