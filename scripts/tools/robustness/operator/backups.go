package operator

import (
	"context"
	"errors"
	"regexp"

	clientv3 "go.etcd.io/etcd/client/v3"

	"io.lattice/tools/robustness/backup"
	"io.lattice/tools/robustness/site"
)

// catalog is the name under which the catalog is backed up.
const catalog = "_catalog"

// needsTakeOver matches the failures that an operator is told to settle. A group may have been forced from a disk
// that is older than its backup.
var needsTakeOver = regexp.MustCompile("did not start from its backup|lacks data that the backup has")

// save waits until the backup has everything.
func (o *Operator) save() error { return o.requestBackup(false) }

func (o *Operator) requestBackup(base bool) error {
	names := []string{catalog}
	for _, t := range o.tenants {
		names = append(names, t.name)
	}
	return breaking(living, o.anyNode().AwaitGRPC(func(ctx context.Context, client *clientv3.Client) error {
		err := backup.Now(ctx, client, base, names...)
		var failed *backup.FailedError
		if errors.As(err, &failed) && needsTakeOver.MatchString(failed.Failure) {
			return errors.Join(err, backup.TakeOver(ctx, client, failed.Tenant))
		}
		return err
	}))
}

// restore fills the empty disks of the nodes from the backup.
func (o *Operator) restore(nodes []*site.Node, options ...string) error {
	err := o.site.Run(nil, append([]string{"backup", "restore", "--from", o.site.Backup(), "--data-dir", nodes[0].DataDir()}, options...)...)
	if err != nil {
		return &Breach{living, err}
	}
	for _, node := range nodes[1:] {
		err = errors.Join(err, nodes[0].CopyDisk(node.Disk()))
	}
	return err
}

// checkBackup restores the newest point on a spare machine, which must then equal the model.
func (o *Operator) checkBackup() error {
	o.note("check-backup", "")
	if err := o.save(); err != nil {
		return err
	}
	return o.withCopy(site.Settings{}, []string{"--single-group"}, func(spare *site.Node) error {
		err := o.check(spare)
		if breach, is := errors.AsType[*Breach](err); is && breach.Promise == private {
			return err
		}
		return breaking(living, err)
	})
}

// prune deletes all that the shortest retention allows.
func (o *Operator) prune() error {
	o.note("prune", "")
	if err := o.requestBackup(o.oneIn(2)); err != nil {
		return err
	}
	return o.site.Run(nil, "backup", "prune", "--from", o.site.Backup(), "--retention", "1s", "--yes")
}
