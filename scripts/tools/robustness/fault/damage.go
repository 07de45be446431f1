package fault

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"io.lattice/tools/robustness/cluster"
	"io.lattice/tools/robustness/disk"
)

// The files of a store that have a checksum or are verified otherwise, by a part of their names.
const (
	tables    = ".sst"
	manifests = "MANIFEST-"
	current   = "CURRENT"
)

const (
	// The last bytes of each block of a MANIFEST may be padding, which nothing reads.
	manifestBlockBytes = 32 << 10
	manifestPaddingMax = 6
	// killDelayMax is about how long the repair of a small store takes.
	killDelayMax = 300 * time.Millisecond
)

// Damage spoils one file in a store of one node. It has no end of its own, but lasts until the node has
// repaired the store or deleted the file. AwaitRepair waits for that.
type Damage struct {
	victims
	name   string
	random *rand.Rand
	spoil  func(file *os.File, offset int64) error
	// preferred is the kind of file that is hit if the node has one.
	preferred string
	// restarts says that the node is down from Begin to End, so that its start meets the damage.
	restarts bool
	// killAfter is the time from the detection to a kill that interrupts the repair, or 0 for no kill.
	killAfter time.Duration
	// marked is when the store was first seen to be marked as damaged.
	marked time.Time

	// hit is nil until a file is spoiled.
	hit     *hit
	reached map[string]bool
}

// hit is a spoiled place.
type hit struct {
	store  cluster.Store
	path   string
	file   os.FileInfo
	offset int64
	// logBytes is the size that the node's log had before.
	logBytes int64
}

func newDamage(random *rand.Rand, size int, name string) *Damage {
	d := &Damage{victims: oneVictim(random, size), name: name, random: rand.New(rand.NewPCG(random.Uint64(), 0)), reached: map[string]bool{}}
	d.preferred = []string{tables, tables, tables, manifests, current}[random.IntN(5)]
	d.restarts = random.IntN(3) == 0
	if random.IntN(3) == 0 {
		d.killAfter = 1 + span(random, killDelayMax)
	}
	return d
}

func newFlippedBit(random *rand.Rand, size int) Fault {
	d := newDamage(random, size, "flipped-bit")
	d.spoil = func(file *os.File, offset int64) error { return disk.FlipBit(file, offset, d.random.IntN(8)) }
	return d
}

func newBadSector(random *rand.Rand, size int) Fault {
	d := newDamage(random, size, "bad-sector")
	d.spoil = func(file *os.File, offset int64) error {
		info, err := file.Stat()
		if err != nil {
			return err
		}
		return d.chosen[0].Disk.BreakSector(info, offset)
	}
	return d
}

// DamageOf returns the damage in a plan, or nil. A plan has at most one, so the other members stay intact.
func DamageOf(plan []Planned) *Damage {
	for _, planned := range plan {
		if d, damages := planned.Fault.(*Damage); damages {
			return d
		}
	}
	return nil
}

// Name is the kind of the fault.
func (d *Damage) Name() string { return d.name }

func (d *Damage) String() string {
	text := d.name + " of " + d.victims.String()
	if d.hit != nil {
		text += fmt.Sprintf(" (byte %d of %d in %s: %s)",
			d.hit.offset, d.hit.file.Size(), filepath.Base(d.hit.path), strings.Join(d.Stages(), ", "))
	}
	if d.restarts {
		text += " and kill"
	}
	return text
}

// Begin spoils a file. It does nothing if the node has none at that moment.
func (d *Damage) Begin(ctx context.Context, c *cluster.Cluster) error {
	node := d.choose(ctx, c)[0]
	if d.restarts {
		if err := c.Kill(node); err != nil {
			return err
		}
	}
	stores, err := node.Stores()
	if err != nil || len(stores) == 0 {
		return err
	}
	store := stores[d.random.IntN(len(stores))]
	paths, err := store.Files()
	if err != nil {
		return err
	}
	d.random.Shuffle(len(paths), func(i, j int) { paths[i], paths[j] = paths[j], paths[i] })
	for _, kind := range []string{d.preferred, manifests, current} {
		for _, path := range slices.DeleteFunc(slices.Clone(paths), func(path string) bool { return !isOfKind(path, kind) }) {
			if err := d.strike(store, path); err != nil || d.hit != nil {
				return err
			}
		}
	}
	return nil
}

func isOfKind(path, kind string) bool { return strings.Contains(filepath.Base(path), kind) }

// strike spoils a file, unless it is still empty or has just been deleted.
func (d *Damage) strike(store cluster.Store, path string) (err error) {
	log, err := os.Stat(store.Node.Log())
	if err != nil {
		return err
	}
	file, err := os.OpenFile(path, os.O_RDWR, 0)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, file.Close()) }()
	info, err := file.Stat()
	if err != nil || info.Size() == 0 {
		return err
	}
	offset := d.random.Int64N(info.Size())
	if isOfKind(path, manifests) && offset%manifestBlockBytes >= manifestBlockBytes-manifestPaddingMax {
		offset -= manifestPaddingMax
	}
	if err := d.spoil(file, offset); err != nil {
		return err
	}
	d.hit, d.reached[Injected] = &hit{store, path, info, offset, log.Size()}, true
	return nil
}

// End leaves the damage in place.
func (d *Damage) End(_ context.Context, c *cluster.Cluster) error {
	if !d.restarts {
		return nil
	}
	return c.Start(d.chosen[0])
}

// interrupt kills and starts the node once, if its repair has lasted for killAfter. It has to be called often.
func (d *Damage) interrupt(_ context.Context, c *cluster.Cluster) error {
	if d.hit == nil || d.killAfter == 0 || d.reached[Interrupted] {
		return nil
	}
	damaged, _, err := d.hit.store.Marks()
	if err != nil || !damaged {
		return err
	}
	if d.marked.IsZero() {
		d.marked = time.Now()
	}
	if time.Since(d.marked) < d.killAfter {
		return nil
	}
	d.reached[Interrupted] = true
	if err := c.Kill(d.hit.store.Node); err != nil {
		return err
	}
	return c.Start(d.hit.store.Node)
}
