package operator

import (
	"context"
	"errors"
	"fmt"
	"maps"

	clientv3 "go.etcd.io/etcd/client/v3"

	"io.lattice/tools/robustness/backup"
	"io.lattice/tools/robustness/site"
)

// withCopy runs a second cluster of one node while use is called. It is restored with the options, or empty without any.
func (o *Operator) withCopy(settings site.Settings, options []string, use func(*site.Node) error) error {
	spare := o.site.Add("spare")
	nodes := []*site.Node{spare}
	settings.First = nodes
	err := spare.Configure(settings)
	if err == nil && options != nil {
		err = o.restore(nodes, options...)
	}
	if err != nil {
		return err
	}
	var flags []string
	if options == nil && settings.Backup {
		// An empty node would refuse to bootstrap beside the original's backup.
		flags = []string{"--force-new-cluster"}
	}
	return inOrder(
		func() error { return site.Start(nodes, flags...) },
		func() error { return use(spare) },
		func() error { return site.Lose(spare) })
}

func (o *Operator) drill() error { return o.drillWith(o.oneIn(3), !o.oneIn(3)) }

// drillWith restores a copy beside the running cluster, writes to it, and erases a tenant there. Unless
// the copy has a single group, its catalog names the original's second group.
func (o *Operator) drillWith(singleGroup, sharesBackup bool) error {
	if err := inOrder(o.fillSecondGroup, o.save); err != nil {
		return err
	}
	option, hosted := "--group="+first, o.in(first)
	if singleGroup {
		option, hosted = "--single-group", o.tenants
	}
	o.note("drill", "%s%s", option, sharing(sharesBackup))
	victim := pick(o, o.in(second))
	// The copy's configuration is open, so that only its revocations keep former clients out.
	return o.withCopy(site.Settings{Backup: sharesBackup, Open: true}, []string{option}, func(spare *site.Node) error {
		if err := o.useCopy(spare, sharesBackup, hosted...); err != nil {
			return err
		}
		if err := o.checkCallers(spare, o.revokedCallers()); err != nil {
			return err
		}
		o.try(func(ctx context.Context) error { return spare.Put(ctx, victim.client(), o.unique("k"), byCopy) })
		if err := o.checkContent(o.anyNode(), victim); err != nil {
			return err
		}
		o.try(func(ctx context.Context) error { return spare.Admin(ctx, "tenant/set", suspension(victim), nil) })
		o.try(func(ctx context.Context) error {
			return spare.Admin(ctx, "tenant/erase", site.Fields{"name": victim.name}, nil)
		})
		return breaking(untouched, o.check(o.Nodes()...))
	})
}

func sharing(sharesBackup bool) string {
	if sharesBackup {
		return " with the same backup.to"
	}
	return ""
}

func (o *Operator) fillSecondGroup() error {
	if len(o.in(second)) > 0 {
		return nil
	}
	return o.move(pick(o, o.customers()), false)
}

// useCopy checks the tenants of a copy, and writes to them. A copy with the original's location must fail to save that.
func (o *Operator) useCopy(spare *site.Node, sharesBackup bool, tenants ...*tenant) error {
	if err := o.checkContent(spare, tenants...); err != nil {
		return &Breach{living, err}
	}
	for _, t := range tenants {
		if err := o.put(spare, t, o.unique("k"), byCopy); err != nil {
			return err
		}
	}
	if !sharesBackup {
		return nil
	}
	var failed bool
	err := spare.AwaitGRPC(func(ctx context.Context, client *clientv3.Client) error {
		err := backup.Now(ctx, client, false, tenants[0].name)
		if _, failed = errors.AsType[*backup.FailedError](err); failed {
			return nil
		}
		return err
	})
	if err == nil && !failed {
		return &Breach{living, fmt.Errorf("%s has saved tenant %s in the location of its running original", spare.Name, tenants[0].name)}
	}
	return err
}

// promote makes a standby of a tenant that goes on running, and promotes it. The standby is a further
// tenant of this cluster, or has the same name in a second one.
func (o *Operator) promote() error {
	if err := o.save(); err != nil {
		return err
	}
	t := pick(o, o.customers())
	if o.oneIn(2) {
		standby := o.add(o.newName(), pick(o, groupNames))
		standby.content = maps.Clone(t.content)
		o.note("promote", "%s as %s in %s", t.name, standby.name, standby.group)
		return inOrder(func() error { return o.followAndPromote(o.anyNode(), t, standby, standby.group) }, o.confirm)
	}
	sharesBackup := o.oneIn(2)
	o.note("promote", "%s in a second cluster%s", t.name, sharing(sharesBackup))
	return o.withCopy(site.Settings{Backup: sharesBackup}, nil, func(spare *site.Node) error {
		if err := o.followAndPromote(spare, t, t, first); err != nil {
			return err
		}
		return o.useCopy(spare, sharesBackup, t)
	})
}

func (o *Operator) followAndPromote(via *site.Node, source, standby *tenant, group string) error {
	if err := via.AwaitAdmin("tenant/create", creation(standby, group), nil); err != nil {
		return err
	}
	err := o.site.Run(via, "backup", "follow", "--from", o.site.Backup(), "--tenant", source.name, "--into", standby.name, "--share", "--once")
	if err == nil && o.oneIn(3) {
		o.note("kill", "%s meanwhile", via.Name)
		err = whileDown([]*site.Node{via})
	}
	if err != nil {
		return err
	}
	// The original goes on running.
	return o.site.Run(via, "tenant", "promote", standby.name, "--force")
}
