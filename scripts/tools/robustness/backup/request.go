package backup

import (
	"context"
	"fmt"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"io.lattice/tools/robustness/message"
)

const pollPause = 100 * time.Millisecond

// FailedError reports that a leader has tried to save a tenant, and has failed.
type FailedError struct{ Tenant, Failure string }

func (e *FailedError) Error() string { return fmt.Sprintf("tenant %s: %s", e.Tenant, e.Failure) }

// Now does what `lattice backup now` does for tenants that have data. It does not wait for a requested base.
func Now(ctx context.Context, client *clientv3.Client, base bool, tenants ...string) error {
	waiting := map[string]int64{}
	for _, name := range tenants {
		mark, err := message.CallAdmin(ctx, client, "RequestBackup", message.Texts(requestTenant, name), message.Flag(requestBase, base))
		if err != nil {
			return fmt.Errorf("the backup of tenant %s can't be requested: %w", name, err)
		}
		waiting[name] = mark.Number(markRequests)
	}
	for len(waiting) > 0 {
		time.Sleep(pollPause)
		status, err := message.CallAdmin(ctx, client, "BackupStatus")
		if err != nil {
			return fmt.Errorf("the requests %v are not served: %w", waiting, err)
		}
		if err := dropServed(waiting, status); err != nil {
			return err
		}
	}
	return nil
}

// TakeOver asks for what `lattice backup now --take-over` does for one tenant, and does not wait for it.
func TakeOver(ctx context.Context, client *clientv3.Client, tenant string) error {
	_, err := message.CallAdmin(ctx, client, "RequestBackup", message.Texts(requestTenant, tenant), message.Flag(requestTakeOver, true))
	return err
}

func dropServed(waiting map[string]int64, status message.Message) error {
	for _, encoded := range status.Repeated(statusTenants) {
		tenant, mark, err := decodeTenant(encoded)
		if err != nil {
			return err
		}
		name := tenant.Text(tenantName)
		switch request, requested := waiting[name]; {
		case !requested:
		case mark.Number(markServed) >= request && tenant.Number(tenantRestorable) != 0:
			delete(waiting, name)
		case mark.Number(markFailed) >= request && failure(mark) != "":
			return &FailedError{name, failure(mark)}
		}
	}
	return nil
}
