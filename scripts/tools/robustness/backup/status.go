// Package backup reads what a cluster reports about its continuous backup, and what it has written
// to the backup's folder. It shares no code with Lattice.
package backup

import (
	"context"
	"fmt"

	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/protobuf/types/known/emptypb"

	"io.lattice/tools/robustness/history"
)

// The numbers of the fields in admin.proto and store.proto.
const (
	statusTenants = 2

	tenantName  = 1
	tenantState = 2
	tenantMark  = 4

	markVersion        = 1
	markTimeline       = 2
	markRevision       = 4
	markSegmentFailure = 19
	markBaseFailure    = 20
	markGaps           = 21
)

// stateOK is TenantBackup.State.OK.
const stateOK = 5

// Marks returns the newest mark of each tenant that any of the clients' nodes knows.
func Marks(ctx context.Context, clients []*clientv3.Client) (map[string]history.Mark, error) {
	marks := map[string]history.Mark{}
	for _, client := range clients {
		var response emptypb.Empty
		err := client.ActiveConnection().Invoke(ctx, "/lattice.admin.v1.Admin/BackupStatus", &emptypb.Empty{}, &response)
		if err == nil {
			err = addMarks(marks, response.ProtoReflect().GetUnknown())
		}
		if err != nil {
			return nil, fmt.Errorf("%s doesn't report its backups: %w", client.Endpoints()[0], err)
		}
	}
	return marks, nil
}

func addMarks(marks map[string]history.Mark, response []byte) error {
	status, err := decode(response)
	if err != nil {
		return err
	}
	for _, encoded := range status.strings[statusTenants] {
		tenant, err := decode(encoded)
		if err != nil {
			return err
		}
		mark, err := decode(tenant.bytes(tenantMark))
		if err != nil {
			return err
		}
		if name := tenant.text(tenantName); mark.number(markVersion) >= marks[name].Version {
			marks[name] = history.Mark{
				Version: mark.number(markVersion), Timeline: mark.text(markTimeline), Revision: mark.number(markRevision),
				Gaps: mark.number(markGaps), OK: tenant.number(tenantState) == stateOK,
				Failure: mark.text(markSegmentFailure) + mark.text(markBaseFailure),
			}
		}
	}
	return nil
}
