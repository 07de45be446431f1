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
	requestTenant   = 1
	requestBase     = 2
	requestTakeOver = 4

	statusTenants = 2
	statusLife    = 5

	tenantName       = 1
	tenantState      = 2
	tenantMark       = 4
	tenantRestorable = 6

	markVersion        = 1
	markTimeline       = 2
	markRevision       = 4
	markRequests       = 16
	markServed         = 17
	markFailed         = 18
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

// Life returns the id of the life to which the client's node belongs, or an empty string.
func Life(ctx context.Context, client *clientv3.Client) (string, error) {
	status, err := message.CallAdmin(ctx, client, "BackupStatus")
	return status.Text(statusLife), err
}

func decodeTenant(encoded []byte) (tenant, mark message.Message, err error) {
	if tenant, err = message.Decode(encoded); err == nil {
		mark, err = message.Decode(tenant.Bytes(tenantMark))
	}
	return tenant, mark, err
}

func failure(mark message.Message) string {
	return mark.Text(markSegmentFailure) + mark.Text(markBaseFailure)
}

func addMarks(marks map[string]history.Mark, status message.Message) error {
	for _, encoded := range status.Repeated(statusTenants) {
		tenant, mark, err := decodeTenant(encoded)
		if err != nil {
			return err
		}
		if name := tenant.Text(tenantName); mark.Number(markVersion) >= marks[name].Version {
			marks[name] = history.Mark{
				Version: mark.Number(markVersion), Timeline: mark.Text(markTimeline), Revision: mark.Number(markRevision),
				Gaps: mark.Number(markGaps), OK: tenant.Number(tenantState) == stateOK,
				Failure: failure(mark),
			}
		}
	}
	return nil
}
