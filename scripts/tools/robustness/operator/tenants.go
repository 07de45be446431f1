package operator

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"io.lattice/tools/robustness/site"
)

const customersMax = 4

// change makes one change of the catalog. At least one customer remains.
func (o *Operator) change() error {
	if !o.closed && o.oneIn(30) {
		return o.closeCluster()
	}
	t, group := pick(o, o.customers()), pick(o, groupNames)
	possible := []func() error{
		func() error { return o.revoke(t) },
		func() error { return o.move(t, o.oneIn(6)) },
	}
	if len(o.customers()) > 1 {
		possible = append(possible, func() error { return o.erase(t) })
	}
	if len(o.customers()) < customersMax {
		possible = append(possible, func() error { return o.create(o.newName(), group) })
		if len(o.erased) > 0 {
			possible = append(possible, func() error { return o.create(pick(o, o.erased), group) })
		}
	}
	return pick(o, possible)()
}

// apply calls a route on any node, and waits until all nodes have the change.
func (o *Operator) apply(route string, request site.Fields) error {
	if err := o.anyNode().AwaitAdmin(route, request, nil); err != nil {
		return err
	}
	return o.confirm()
}

// confirm waits until all nodes have the newest catalog. A release without revocations cannot confirm that.
func (o *Operator) confirm() error {
	if slices.ContainsFunc(o.Nodes(), func(node *site.Node) bool { return node.Program != o.site.Program }) {
		return nil
	}
	return o.site.Await(func(ctx context.Context) error {
		var access struct {
			Unconfirmed []string `json:"unconfirmed_nodes"`
		}
		err := o.founder().Admin(ctx, "cluster/access", site.Fields{"confirm": true}, &access)
		if refusal, refused := errors.AsType[*site.RefusedError](err); refused && refusal.Status == http.StatusNotFound {
			return nil
		}
		if len(access.Unconfirmed) > 0 {
			return fmt.Errorf("the nodes %v lack the newest catalog", access.Unconfirmed)
		}
		return err
	})
}

func (o *Operator) closeCluster() error {
	o.note("close", "")
	o.closed = true
	return o.apply("cluster/close", site.Fields{"administrators": []string{site.Administrator}})
}

func (o *Operator) create(name, group string) error {
	kind := "create"
	if slices.Contains(o.erased, name) {
		kind = "reuse"
	}
	o.note(kind, "%s in %s", name, group)
	return o.apply("tenant/create", creation(o.add(name, group), group))
}

func creation(t *tenant, group string) site.Fields {
	return site.Fields{"name": t.name, "group": group, "settings": t.settings(), "request_id": t.owner}
}

// revoke replaces a tenant's identity. Sometimes a node misses that, and has to know it from its start.
func (o *Operator) revoke(t *tenant) error {
	o.note("revoke", "%s of %s", t.identity, t.name)
	o.unlist(t)
	t.identity = o.unique("client")
	request := site.Fields{"name": t.name, "settings": t.settings()}
	if !o.oneIn(6) {
		return o.apply("tenant/set", request)
	}
	absent := o.groups[second][:1]
	o.note("kill", "%s meanwhile", absent[0].Name)
	store := func(ctx context.Context) error {
		err := o.founder().Admin(ctx, "tenant/set", request, nil)
		// A group without a majority cannot record the revocation, and the call says so.
		if err != nil && len(o.groups[second]) < 3 && strings.Contains(err.Error(), "the change is stored") {
			return nil
		}
		return err
	}
	if err := whileDown(absent, func() error { return o.site.Await(store) }); err != nil {
		return err
	}
	return inOrder(func() error { return o.checkRefusals(absent[0]) }, o.confirm)
}

// status is the part of a TenantStatus that the operator reads.
type status struct {
	Document struct {
		Group  string
		MoveTo string `json:"move_to"`
	}
	Problem struct{ Text, Advice string }
}

// move moves a tenant to the other group, with a kill right after the start if it is to be interrupted.
func (o *Operator) move(t *tenant, interrupted bool) error {
	t.group = groupNames[1-slices.Index(groupNames, t.group)]
	o.note("move", "%s to %s", t.name, t.group)
	via, request := o.anyNode(), site.Fields{"name": t.name, "to": t.group}
	if interrupted {
		o.try(func(ctx context.Context) error { return via.Admin(ctx, "tenant/move", request, nil) })
		if err := o.kill(); err != nil {
			return err
		}
	}
	return o.site.Await(func(ctx context.Context) error {
		var found status
		err := via.Admin(ctx, "tenant/show", site.Fields{"name": t.name}, &found)
		if err == nil && found.Document.MoveTo == "" {
			if found.Document.Group == t.group {
				return nil
			}
			err = via.Admin(ctx, "tenant/move", request, nil)
		}
		return errors.Join(fmt.Errorf("tenant %s has not arrived in %s", t.name, t.group), err)
	})
}

func (o *Operator) erase(t *tenant) error {
	o.note("erase", "%s", t.name)
	o.remove(t)
	if err := o.anyNode().AwaitAdmin("tenant/set", suspension(t), nil); err != nil {
		return err
	}
	return o.eraseName(t.name)
}

func suspension(t *tenant) site.Fields {
	return site.Fields{"name": t.name, "settings": site.Fields{"active": false}}
}

func (o *Operator) eraseName(name string) error {
	via := o.anyNode()
	err := o.site.Await(func(ctx context.Context) error {
		var erasure struct{ Done bool }
		if err := via.Admin(ctx, "tenant/erase", site.Fields{"name": name}, &erasure); err != nil || erasure.Done {
			return err
		}
		return fmt.Errorf("the erasure of %s has not ended", name)
	})
	if err != nil {
		return err
	}
	return o.confirm()
}
