package cluster

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
)

// Store is the folder in which a node of Lattice keeps the state of one group.
type Store struct {
	Node *Node
	Dir  string
}

// Stores returns the stores on the node's disk. A node of etcd has none.
func (n *Node) Stores() ([]Store, error) {
	lattice, isLattice := n.cluster.Server.(Lattice)
	if !isLattice {
		return nil, nil
	}
	dirs, err := list(filepath.Join(lattice.dataDir(n), "groups"))
	var stores []Store
	for _, dir := range dirs {
		stores = append(stores, Store{n, dir})
	}
	return stores, err
}

// list returns the paths in a folder, or none if the folder does not exist.
func list(dir string) ([]string, error) {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	var paths []string
	for _, entry := range entries {
		paths = append(paths, filepath.Join(dir, entry.Name()))
	}
	return paths, err
}

func (s Store) String() string {
	return fmt.Sprintf("the store %s of %s", filepath.Base(s.Dir), s.Node.Name)
}

// Files returns the paths of the live database's files, which excludes the checkpoints.
func (s Store) Files() ([]string, error) { return list(filepath.Join(s.Dir, "db")) }

// Marks tells whether the node has found damage that it has yet to repair, and whether it has completed a repair.
func (s Store) Marks() (damaged, repaired bool, err error) {
	paths, err := list(s.Dir)
	return slices.Contains(paths, filepath.Join(s.Dir, "damaged")), slices.Contains(paths, s.repairRecord()), err
}

// ForgetRepair lets the node's next process repair the store again within a day, as it would on a new disk.
func (s Store) ForgetRepair() error { return os.RemoveAll(s.repairRecord()) }

func (s Store) repairRecord() string { return filepath.Join(s.Dir, "repaired") }

// RequireIntact fails if the node does not respond, or reports that one of its stores is damaged.
func (n *Node) RequireIntact(ctx context.Context) error {
	groups, err := n.reportedMembers(ctx)
	if err != nil {
		return fmt.Errorf("%s reports no status: %w", n.Name, err)
	}
	for group, members := range groups {
		for _, member := range members {
			if member.Text(memberNode) == n.Name && member.Text(memberSicknessCause) == "damaged" {
				return fmt.Errorf("%s reports that its store of group %s is damaged", n.Name, group)
			}
		}
	}
	return nil
}
