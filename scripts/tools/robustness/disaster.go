package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"io.lattice/tools/robustness/backup"
	"io.lattice/tools/robustness/check"
	"io.lattice/tools/robustness/cluster"
	"io.lattice/tools/robustness/history"
	"io.lattice/tools/robustness/workload"
)

// The promises of a continuous backup, besides check.WholeBackup.
const (
	catchesUp   = "the backup catches up"
	reachesMark = "a restore reaches the last mark"
	isPrefix    = "a restore is a prefix of the history"
)

// statusLimit is how long all nodes may take to report their marks before they are asked again.
const statusLimit = 5 * time.Second

// disaster ends a round of a cluster with a backup: all nodes are killed and wiped, and start again
// from the backup. The next round goes on with the restored cluster.
type disaster struct {
	*round
	// recorded are the tenants whose history is known.
	recorded []*ledger
	tails    []*workload.Tail
	// marks are the last that the cluster has reported, and revisions what the restore has, by tenant.
	marks     map[string]history.Mark
	revisions map[string]int64
	outcome   restore
}

// restore is the outcome of a disaster.
type restore struct {
	took time.Duration
	// tenants were restored, and lost revisions of theirs were newer than the backup.
	tenants, lost int64
	// segments and bases were compared with the history.
	segments, bases int
}

func (r *restore) add(other restore) {
	r.took += other.took
	r.tenants += other.tenants
	r.lost += other.lost
	r.segments += other.segments
	r.bases += other.bases
}

func (r restore) String() string {
	return fmt.Sprintf("%d tenants restored in %.1f s without their last %d revisions, %d segments and %d bases compared",
		r.tenants, r.took.Seconds(), r.lost, r.segments, r.bases)
}

// strike plays the disaster up to the first stage that breaks a promise. If the backup is wrong, the
// nodes therefore keep their files.
func (r *round) strike(ctx context.Context) error {
	began := time.Now()
	d := &disaster{round: r, recorded: append(slices.Clone(r.ledgers), r.sweeper)}
	for _, l := range r.ledgers {
		l.follow(r.cluster.Nodes)
		d.tails = append(d.tails, workload.NewTail(l.recorder, l.tenant, r.seed, r.random(6)))
	}
	stages := []func(context.Context) error{d.awaitBackup, d.kill, d.examineBackup, d.restoreNodes, d.examineRestored}
	for _, stage := range stages {
		if err := stage(ctx); err != nil || len(r.violations) > 0 {
			return err
		}
	}
	d.outcome.took = time.Since(began)
	r.restore = &d.outcome
	return nil
}

// write adds a revision to each tenant with a workload.
func (d *disaster) write(ctx context.Context) error {
	for _, tail := range d.tails {
		if err := tail.Write(ctx); err != nil {
			return err
		}
	}
	return nil
}

// awaitBackup writes until the backup of every tenant has all of the round, and then for a random
// part of an interval, so that the kill may hit an upload.
func (d *disaster) awaitBackup(ctx context.Context) error {
	goals := map[string]int64{d.sweeper.tenant.Name: d.sweeper.log.Last()}
	for _, l := range d.ledgers {
		// A later revision shows that the backup has the round's last change of a role, too.
		goals[l.tenant.Name] = l.log.Last() + 1
	}
	if d.ballast != nil {
		goals[cluster.BallastTenant] = d.ballast.Revision
	}
	limit := min(recoveryMax, cluster.Patience/2)
	deadline := time.Now().Add(limit)
	linger := time.Duration(d.random(7).Int64N(int64(cluster.BackupInterval)))
	for behind := time.Now(); ; time.Sleep(writePoll) {
		if err := d.write(ctx); err != nil {
			return err
		}
		late := d.noteMarks(ctx, goals)
		switch {
		case late == nil && time.Since(behind) > linger:
			return nil
		case late != nil && time.Now().After(deadline):
			d.broke(catchesUp, fmt.Errorf("after %v, %w", limit, late))
			return nil
		case late != nil:
			behind = time.Now()
		}
	}
}

// noteMarks asks all nodes for the marks, and fails unless each tenant can be restored to its goal.
func (d *disaster) noteMarks(ctx context.Context, goals map[string]int64) (err error) {
	ctx, cancel := context.WithTimeout(ctx, statusLimit)
	defer cancel()
	var admins []*clientv3.Client
	for _, node := range d.cluster.Nodes {
		admins = append(admins, d.cluster.Tenants[0].Probe(node))
	}
	if d.marks, err = backup.Marks(ctx, admins); err != nil {
		return err
	}
	for _, t := range d.cluster.Tenants {
		if mark := d.marks[t.Name]; !mark.OK || mark.Revision < goals[t.Name] {
			return fmt.Errorf("tenant %s needs revision %d and has the %v", t.Name, goals[t.Name], mark)
		}
	}
	return nil
}

// kill writes beyond the marks, kills all nodes, and completes the logs.
func (d *disaster) kill(ctx context.Context) error {
	if err := d.write(ctx); err != nil {
		return err
	}
	for _, l := range d.ledgers {
		if err := l.followers[d.cluster.Nodes[0]].Await(l.recorder.Newest()); err != nil {
			return err
		}
	}
	if err := d.cluster.KillAll(); err != nil {
		return err
	}
	for _, l := range d.ledgers {
		followed := l.recorder.Followed()
		d.report(l.tenant, check.Extend(l.log, followed, l.followed()))
		l.follow(nil)
	}
	return nil
}

// examineBackup compares the whole timelines with the logs. A restore reads only their ends.
func (d *disaster) examineBackup(context.Context) error {
	for _, l := range d.recorded {
		mark := d.marks[l.tenant.Name]
		folder := filepath.Join(d.cluster.BackupDir(), l.tenant.Name)
		// Each round has one timeline. Another one would hide the revisions before it from this check.
		all, err := os.ReadDir(folder)
		all = slices.DeleteFunc(all, func(entry os.DirEntry) bool { return !entry.IsDir() })
		if err == nil && uint64(len(all)) != d.seed-d.first+1 {
			d.broke(check.WholeBackup, fmt.Errorf("tenant %s has %d timelines after %d restores", l.tenant.Name, len(all), d.seed-d.first))
		}
		timeline, err := backup.ReadTimeline(filepath.Join(folder, mark.Timeline), d.dir)
		if err != nil {
			d.broke(check.WholeBackup, err)
			continue
		}
		d.report(l.tenant, check.Backup(l.log, timeline, mark, l.recorder.Compacted()))
		d.outcome.segments += len(timeline.Segments)
		d.outcome.bases += len(timeline.Bases)
	}
	return nil
}

// restoreNodes wipes and restores all nodes, and waits until they serve.
func (d *disaster) restoreNodes(ctx context.Context) (err error) {
	if d.revisions, err = d.cluster.Restore(ctx); err != nil {
		d.broke(reachesMark, err)
		return nil
	}
	for _, t := range d.cluster.Tenants {
		if revision, mark := d.revisions[t.Name], d.marks[t.Name]; revision < mark.Revision {
			d.broke(reachesMark, fmt.Errorf("tenant %s is restored at revision %d, and had the %v", t.Name, revision, mark))
		}
		d.outcome.tenants++
	}
	var served []*cluster.Tenant
	for _, l := range d.recorded {
		if revision := d.revisions[l.tenant.Name]; revision > l.log.Last() {
			d.broke(isPrefix, fmt.Errorf("tenant %s is restored at revision %d, and ended at %d", l.tenant.Name, revision, l.log.Last()))
		}
		served = append(served, l.tenant)
	}
	if err := d.cluster.Recover(ctx, served); err != nil {
		return err
	}
	if err := d.cluster.Divide(ctx); err != nil || !d.cluster.Relays {
		return err
	}
	// A cluster that was restored with --single-group counts as a copy.
	ctx, cancel := context.WithTimeout(ctx, cluster.Patience)
	defer cancel()
	admin := d.cluster.Tenants[0]
	return backup.TakeOver(ctx, admin.Probe(d.cluster.Nodes[0]), admin.Name)
}

// examineRestored compares what the restored nodes serve with the logs, and takes the lost revisions out of the ledgers.
func (d *disaster) examineRestored(ctx context.Context) error {
	for _, l := range d.recorded {
		revision := d.revisions[l.tenant.Name]
		d.outcome.lost += l.log.Last() - revision
		found, err := l.resume(ctx, revision)
		if err != nil {
			found = append(found, check.Violation{Promise: "the tenant can be read", Text: err.Error()})
		}
		for i, v := range found {
			found[i].Promise, found[i].Text = isPrefix, v.Promise+": "+v.Text
		}
		d.report(l.tenant, found)
	}
	if d.ballast != nil {
		if err := d.ballast.Verify(ctx); err != nil {
			d.broke(isPrefix, err)
		}
	}
	return nil
}

// resume goes on with a tenant that was restored at a revision. It checks the keys, the history that
// isn't compacted, the leases and the rights.
func (l *ledger) resume(ctx context.Context, revision int64) ([]check.Violation, error) {
	l.log.Truncate(revision)
	before := l.rights
	content, found := l.compare(ctx)
	if len(found) > 0 {
		return found, nil
	}
	if !slices.Equal(content.Rights, before) {
		found = append(found, check.Violation{Promise: "rights are kept", Text: fmt.Sprintf("they are %v, and were %v", content.Rights, before)})
	}
	if wanted := l.recorder.Compacted(); content.Compacted > wanted {
		found = append(found, check.Violation{
			Promise: "history is kept", Text: fmt.Sprintf("revision %d is compacted, and %d was asked for", content.Compacted, wanted),
		})
	}
	compacted := max(content.Compacted, 0)
	l.recorder.Rewind(revision, compacted)
	l.open, l.leases, l.compactions = nil, nil, []history.Compaction{{Revision: compacted, Fate: history.Answered}}

	node := l.tenant.Cluster.Nodes[0]
	// The next round may compact only what its own followers have seen, so this one has another recorder.
	replay := workload.Follow(workload.NewRecorder(), l.tenant, node, max(compacted, l.log.First))
	err := replay.Await(revision)
	replay.Stop()
	found = append(found, check.Watches(l.log, replay.Watches(), l.compactions)...)
	if err != nil {
		return found, err
	}
	return found, l.tenant.RequireLeases(ctx, node)
}
