package operator

import (
	"fmt"
	"maps"
	"slices"

	"io.lattice/tools/robustness/cluster"
	"io.lattice/tools/robustness/site"
)

// The promises that the operator checks.
const (
	private   = "nobody reads what is not theirs"
	untouched = "a copy never changes its original"
	living    = "the newest restore is the living cluster's"
	kept      = "nothing is lost"
)

// byCopy is the value of every key that is written to a copy of the cluster.
const byCopy = "a copy"

// Breach is a failure that breaks one of the promises.
type Breach struct {
	Promise string
	error
}

func (b *Breach) Unwrap() error { return b.error }

// breaking attributes an error to a promise. It returns nil for nil.
func breaking(promise string, err error) error {
	if err == nil {
		return nil
	}
	return &Breach{promise, err}
}

// tenant is one owner of a name.
type tenant struct {
	name, group, identity string
	// owner is never reused. It is the value of the keys that the tenant writes.
	owner   string
	content map[string]string
}

func (t *tenant) client() site.Caller { return site.Caller{Identity: t.identity} }

func (t *tenant) serverName() string { return t.name + cluster.Domain }

func (t *tenant) settings() site.Fields {
	return site.Fields{"identities": site.Fields{"certificates": []string{t.identity}, "server_names": []string{t.serverName()}}}
}

// owns fails if the tenant's client has found a key that somebody else has written.
func (t *tenant) owns(found map[string]string) error {
	for key, writer := range found {
		if writer != t.owner && writer != t.content[key] {
			promise := private
			if writer == byCopy {
				promise = untouched
			}
			return &Breach{promise, fmt.Errorf("%s of %s reads %s, which %s has written", t.identity, t.owner, key, writer)}
		}
	}
	return nil
}

// has fails unless the tenant's client has found exactly the tenant's keys.
func (t *tenant) has(found map[string]string) error {
	if err := t.owns(found); err != nil || maps.Equal(found, t.content) {
		return err
	}
	return &Breach{kept, fmt.Errorf("%s lacks the keys %v, and should not have %v", t.owner, except(t.content, found), except(found, t.content))}
}

func except(content, others map[string]string) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(content)), func(key string) bool { return others[key] != "" })
}

// model is what the cluster should hold, and whom it should admit.
type model struct {
	// tenants begin with the default tenant, whose client is the administrator.
	tenants []*tenant
	// erased are the names that have had an owner, and have none now.
	erased []string
	// revoked are the identities that are no longer listed, with their former tenants' names.
	revoked []site.Caller
	closed  bool
	serial  int
}

func newModel() model {
	name := cluster.DefaultTenant
	return model{tenants: []*tenant{{name: name, group: first, identity: site.Administrator, owner: name, content: map[string]string{}}}}
}

func (m *model) unique(prefix string) string {
	m.serial++
	return fmt.Sprint(prefix, m.serial)
}

func (m *model) newName() string { return m.unique("t") }

func (m *model) customers() []*tenant { return m.tenants[1:] }

func (m *model) in(group string) []*tenant {
	return slices.DeleteFunc(slices.Clone(m.tenants), func(t *tenant) bool { return t.group != group })
}

func (m *model) add(name, group string) *tenant {
	t := &tenant{name: name, group: group, identity: m.unique("client"), owner: m.unique(name + "#"), content: map[string]string{}}
	m.tenants = append(m.tenants, t)
	m.erased = slices.DeleteFunc(m.erased, func(erased string) bool { return erased == name })
	return t
}

func (m *model) unlist(t *tenant) {
	m.revoked = append(m.revoked, site.Caller{Identity: t.identity, ServerName: t.serverName(), Tenant: t.name})
}

func (m *model) remove(t *tenant) {
	m.unlist(t)
	m.tenants = slices.DeleteFunc(m.tenants, func(other *tenant) bool { return other == t })
	m.erased = append(m.erased, t.name)
}

// past is what the tenants of one group held at an earlier time.
type past map[*tenant]map[string]string

func (m *model) remember(group string) past {
	held := past{}
	for _, t := range m.in(group) {
		held[t] = maps.Clone(t.content)
	}
	return held
}

// rewind takes back the tenants that were in the group then, and are in it now.
func (m *model) rewind(group string, to past) {
	for t, content := range to {
		if t.group == group {
			t.content = content
		}
	}
}
