package fault

import (
	"context"
	"math/rand/v2"

	"io.lattice/tools/robustness/cluster"
)

// backupOutage takes the backup's folder away from all nodes.
type backupOutage struct{}

func newBackupOutage(*rand.Rand, int) Fault { return backupOutage{} }

func (backupOutage) Name() string     { return "backup-outage" }
func (b backupOutage) String() string { return b.Name() }

func (backupOutage) Begin(_ context.Context, c *cluster.Cluster) error { return c.HideBackup() }
func (backupOutage) End(_ context.Context, c *cluster.Cluster) error   { return c.RevealBackup() }
