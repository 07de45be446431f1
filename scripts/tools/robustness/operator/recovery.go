package operator

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"

	"io.lattice/tools/robustness/site"
)

// repairsMax is how many advised commands one tenant may need.
const repairsMax = 3

var advisedCommand = regexp.MustCompile("`lattice ([^`]+)`")

func (o *Operator) restoreCluster() error {
	o.note("restore-cluster", "")
	return o.replace(groupNames...)
}

func (o *Operator) restoreGroup() error {
	group := pick(o, groupNames)
	o.note("restore-group", "%s", group)
	return o.replace(group)
}

// replace loses all disks of the groups, and restores their newest point. A group without tenants starts empty.
func (o *Operator) replace(groups ...string) error {
	var lost []*site.Node
	for _, group := range groups {
		lost = append(lost, o.groups[group]...)
	}
	err := inOrder(o.save, func() error { return site.Lose(lost...) })
	for _, group := range groups {
		if err == nil && len(o.in(group)) > 0 {
			err = o.restore(o.groups[group], "--group", group)
		}
	}
	if err != nil {
		return err
	}
	return site.Start(lost)
}

func (o *Operator) forceGroup() error {
	group := pick(o, groupNames)
	o.note("force-group", "%s", group)
	return o.force(o.groups[group])
}

// force founds a group again from the disk of its first node.
func (o *Operator) force(nodes []*site.Node) error {
	err := inOrder(
		func() error { return site.End(syscall.SIGKILL, nodes[0]) },
		func() error { return site.Lose(nodes[1:]...) },
		func() error { return site.Start(nodes[:1], "--force-new-cluster") },
		func() error { return site.End(syscall.SIGTERM, nodes[0]) },
		func() error { return site.Start(nodes[:1]) })
	for i := 1; err == nil && i < len(nodes); i++ {
		err = site.Start(nodes[i : i+1])
	}
	return err
}

// restoreEarlier restores one group to a time before some changes.
func (o *Operator) restoreEarlier() error {
	if err := o.save(); err != nil {
		return err
	}
	// A restore's point is the beginning of a second.
	point := time.Now().Truncate(time.Second).Add(time.Second)
	time.Sleep(time.Until(point))
	t := pick(o, o.customers())
	nodes, options := o.groups[t.group], []string{"--group", t.group, "--at", point.UTC().Format(time.RFC3339)}
	return o.goBack("restore-earlier", t, func() error {
		if err := o.restore(nodes, options...); err != nil {
			return err
		}
		return inOrder(func() error { return site.Start(nodes) }, func() error { return o.checkRefusals(nodes[0]) })
	})
}

// forceEarlier forces one group from a disk that has missed some changes.
func (o *Operator) forceEarlier() error {
	t := pick(o, o.customers())
	nodes := o.groups[t.group]
	aside := nodes[0].Disk() + ".earlier"
	o.note("kill", "%s", nodes[0].Name)
	if err := whileDown(nodes[:1], func() error { return nodes[0].CopyDisk(aside) }); err != nil {
		return err
	}
	return o.goBack("force-earlier", t, func() error {
		if err := os.Rename(aside, nodes[0].Disk()); err != nil {
			return err
		}
		return o.force(nodes)
	})
}

// goBack makes two changes, of which the first often gives a tenant's name to another owner. It then loses
// that tenant's group, lets bringBack start the group without the changes, and repairs the cluster.
func (o *Operator) goBack(kind string, t *tenant, bringBack func() error) error {
	group, then, begin := t.group, o.remember(t.group), len(o.steps)
	missed := []func() error{o.change}
	if o.oneIn(2) {
		missed = []func() error{func() error { return o.erase(t) }, func() error { return o.create(t.name, group) }}
	}
	if err := inOrder(append(missed, o.serve, o.change, o.serve, o.save)...); err != nil {
		return err
	}
	onlyAccess := !slices.ContainsFunc(o.steps[begin:], func(step Step) bool {
		return !slices.Contains([]string{"revoke", "close", "kill"}, step.Kind)
	})
	o.note(kind, "%s by %d steps", group, len(o.steps)-begin)
	o.rewind(group, then)
	err := inOrder(func() error { return site.Lose(o.groups[group]...) }, bringBack)
	if err == nil && group == first {
		err = o.rebuildCatalog(onlyAccess)
	}
	if err != nil {
		return err
	}
	return inOrder(func() error { return o.checkPrivacy(o.Nodes()...) }, o.repair)
}

// rebuildCatalog waits until the first group knows of the second group's newer catalog, and takes that.
// A restore keeps later changes of access. If there were no others, the second group may simply follow.
func (o *Operator) rebuildCatalog(onlyAccess bool) error {
	source, follows := o.groups[second][0].Name, false
	err := o.site.Await(func(ctx context.Context) error {
		if follows = onlyAccess && haveOneLife(o.founder(), o.groups[second][0]); follows {
			return nil
		}
		return o.founder().Admin(ctx, "catalog/rebuild", site.Fields{"from_node": source}, nil)
	})
	if err != nil {
		return err
	}
	if follows {
		return o.confirm()
	}
	return inOrder(
		func() error { return o.checkPrivacy(o.founder(), o.groups[second][0]) },
		func() error { return o.site.Run(o.founder(), "catalog", "rebuild", "--from-node", source, "--yes") },
		o.confirm)
}

// haveOneLife says whether two nodes have recorded the same life of the cluster.
func haveOneLife(one, other *site.Node) bool {
	life, err := os.ReadFile(filepath.Join(one.Disk(), "data", "LIFE"))
	otherLife, otherErr := os.ReadFile(filepath.Join(other.Disk(), "data", "LIFE"))
	return err == nil && otherErr == nil && slices.Equal(life, otherLife)
}

// repair follows the advice for each tenant, and erases the data of erased names that has come back.
func (o *Operator) repair() error {
	for _, t := range o.customers() {
		if err := o.followAdvice(t); err != nil {
			return err
		}
	}
	for _, name := range o.erased {
		var found struct{ Copies []any }
		err := o.founder().AwaitAdmin("tenant/copies", site.Fields{"name": name}, &found)
		if err == nil && len(found.Copies) > 0 {
			err = o.eraseName(name)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (o *Operator) followAdvice(t *tenant) error {
	for repairs := 0; ; repairs++ {
		found, err := o.survey(t)
		if err != nil || found.Problem.Text == "" {
			return err
		}
		o.site.Journal.Println(found.Problem.Text, found.Problem.Advice)
		command := o.choose(found.Problem.Advice)
		if command == nil || repairs == repairsMax {
			return fmt.Errorf("after %d advised commands: %s %s", repairs, found.Problem.Text, found.Problem.Advice)
		}
		o.note("repair", "%s by %s %s", t.name, command[0], command[1])
		if err := o.site.Run(o.founder(), command...); err != nil {
			return err
		}
	}
}

// survey returns a tenant's status once both groups respond.
func (o *Operator) survey(t *tenant) (found status, err error) {
	err = o.site.Await(func(ctx context.Context) error {
		var copies struct {
			Checked []string `json:"checked_groups"`
		}
		if err := o.founder().Admin(ctx, "tenant/copies", site.Fields{"name": t.name}, &copies); err != nil {
			return err
		}
		if len(copies.Checked) < len(groupNames) {
			return fmt.Errorf("only the groups %v respond", copies.Checked)
		}
		return o.founder().Admin(ctx, "tenant/show", site.Fields{"name": t.name}, &found)
	})
	return found, err
}

// choose returns the first advised command that does not let the tenant start empty, or nil.
func (o *Operator) choose(advice string) []string {
	for _, quoted := range advisedCommand.FindAllStringSubmatch(advice, -1) {
		switch command := strings.Fields(quoted[1]); {
		case slices.Contains(command, "restore"):
			return append(command, "--from", o.site.Backup())
		case slices.Contains(command, "erase"):
			return append(command, "--yes")
		case slices.Contains(command, "--keep-data"):
			return command
		}
	}
	return nil
}
