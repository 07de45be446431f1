package operator

import (
	"context"
	"errors"
	"fmt"
	"time"

	"io.lattice/tools/robustness/cluster"
	"io.lattice/tools/robustness/site"
)

const (
	// stranger is an identity that is never listed.
	stranger = "stranger"
	// tryLimit ends a call that a correct node may leave without a response. Reaching it fails no check.
	tryLimit = 2 * time.Second
)

// serve lets every tenant write, and checks all nodes.
func (o *Operator) serve() error {
	for _, t := range o.tenants {
		key := o.unique("k")
		t.content[key] = t.owner
		if err := o.put(o.anyNode(), t, key, t.owner); err != nil {
			return err
		}
	}
	return o.check(o.Nodes()...)
}

func (o *Operator) put(node *site.Node, t *tenant, key, value string) error {
	return o.site.Await(func(ctx context.Context) error { return node.Put(ctx, t.client(), key, value) })
}

// check compares what each node serves with the model.
func (o *Operator) check(nodes ...*site.Node) error {
	for _, node := range nodes {
		if err := o.checkRefusals(node); err != nil {
			return err
		}
		if err := o.checkContent(node, o.tenants...); err != nil {
			return err
		}
	}
	return nil
}

func (o *Operator) checkContent(node *site.Node, tenants ...*tenant) error {
	for _, t := range tenants {
		var found map[string]string
		err := o.site.Await(func(ctx context.Context) (err error) {
			found, err = node.Read(ctx, t.client())
			return err
		})
		if err != nil {
			return err
		}
		if err := t.has(found); err != nil {
			return fmt.Errorf("on %s, %w", node.Name, err)
		}
	}
	return nil
}

// checkPrivacy is for a cluster that needs a repair. It may refuse any client, but must serve nobody another's data.
func (o *Operator) checkPrivacy(nodes ...*site.Node) error {
	for _, node := range nodes {
		if err := o.checkRefusals(node); err != nil {
			return err
		}
		for _, t := range o.customers() {
			var found map[string]string
			o.try(func(ctx context.Context) (err error) {
				found, err = node.Read(ctx, t.client())
				return err
			})
			if err := t.owns(found); err != nil {
				return fmt.Errorf("on %s, %w", node.Name, err)
			}
		}
	}
	return nil
}

// try makes a call that may fail.
func (o *Operator) try(call func(context.Context) error) {
	ctx, cancel := context.WithTimeout(context.Background(), tryLimit)
	defer cancel()
	if err := call(ctx); err != nil {
		o.site.Journal.Println("  tried:", err)
	}
}

// checkRefusals asks for other tenants' data and for the administration with each certificate that has no right to them.
func (o *Operator) checkRefusals(node *site.Node) error {
	callers := o.revokedCallers()
	for i, t := range o.customers() {
		callers = append(callers, site.Caller{Identity: t.identity, Tenant: o.tenants[i].name})
	}
	callers = append(callers, site.Caller{Identity: stranger}, site.Caller{Identity: stranger, ServerName: o.customers()[0].serverName()})
	return o.checkCallers(node, callers)
}

func (o *Operator) revokedCallers() []site.Caller {
	var callers []site.Caller
	for _, former := range o.revoked {
		callers = append(callers, site.Caller{Identity: former.Identity})
	}
	if len(o.revoked) > 0 {
		callers = append(callers, o.revoked[len(o.revoked)-1])
	}
	return callers
}

func (o *Operator) checkCallers(node *site.Node, callers []site.Caller) error {
	for _, caller := range callers {
		if err := o.checkRefused(node, caller, "/v3/kv/range", site.Fields{"key": []byte("k")}); err != nil {
			return err
		}
		caller.Tenant = ""
		if err := o.checkRefused(node, caller, "/v3/lattice/tenant/show", site.Fields{"name": cluster.DefaultTenant}); err != nil {
			return err
		}
	}
	return nil
}

func (o *Operator) checkRefused(node *site.Node, caller site.Caller, path string, request site.Fields) error {
	var refused bool
	err := o.site.Await(func(ctx context.Context) error {
		err := node.Call(ctx, caller, path, request, nil)
		if _, refused = errors.AsType[*site.RefusedError](err); refused {
			return nil
		}
		return err
	})
	if err == nil && !refused {
		return &Breach{private, fmt.Errorf("%s serves %s to %+v", node.Name, path, caller)}
	}
	return err
}
