// Package backup reads what a cluster reports about its continuous backup, and what it has written
// to the backup's folder. It shares no code with Lattice.
package backup

import (
	"context"
	"fmt"

	clientv3 "go.etcd.io/etcd/client/v3"

	"io.lattice/tools/robustness/history"
	"io.lattice/tools/robustness/message"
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
		status, err := message.CallAdmin(ctx, client, "BackupStatus")
		if err == nil {
			err = addMarks(marks, status)
		}
		if err != nil {
			return nil, fmt.Errorf("%s doesn't report its backups: %w", client.Endpoints()[0], err)
		}
	}
	return marks, nil
}

func addMarks(marks map[string]history.Mark, status message.Message) error {
	for _, encoded := range status.Repeated(statusTenants) {
		tenant, err := message.Decode(encoded)
		if err != nil {
			return err
		}
		mark, err := message.Decode(tenant.Bytes(tenantMark))
		if err != nil {
			return err
		}
		if name := tenant.Text(tenantName); mark.Number(markVersion) >= marks[name].Version {
			marks[name] = history.Mark{
				Version: mark.Number(markVersion), Timeline: mark.Text(markTimeline), Revision: mark.Number(markRevision),
				Gaps: mark.Number(markGaps), OK: tenant.Number(tenantState) == stateOK,
				Failure: mark.Text(markSegmentFailure) + mark.Text(markBaseFailure),
			}
		}
	}
	return nil
}
