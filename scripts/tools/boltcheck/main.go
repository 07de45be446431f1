// Boltcheck proves with bbolt itself that database files are sound.
//
//	boltcheck [-seed N] FILE…
//
// It opens each file, runs bbolt's consistency check, and deletes all records in random order over
// several transactions, checking after each. It also requires two children of every branch: bbolt's
// check accepts a branch with one, and only some orders of deletions panic on it. The files are
// changed.
//
// For each bucket it prints the file's name, the bucket's name and the number of records.
// Exit status: 0 all files are sound, 1 one is not, 2 wrong usage.
package main

import (
	"bytes"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"

	bolt "go.etcd.io/bbolt"
)

// transactions is the number of parts in which the records are deleted. Nodes are rebalanced at
// each commit, so each part meets another tree.
const transactions = 6

type record struct{ bucket, key []byte }

func main() {
	seed := flag.Uint64("seed", 1, "decides the order of the deletions")
	flag.Parse()
	if flag.NArg() == 0 {
		fmt.Fprintln(os.Stderr, "usage: boltcheck [-seed N] FILE…")
		os.Exit(2)
	}
	random := rand.New(rand.NewPCG(*seed, 0))
	for _, path := range flag.Args() {
		if err := checkFile(path, random); err != nil {
			fmt.Fprintf(os.Stderr, "boltcheck: %s: %v\n", path, err)
			os.Exit(1)
		}
	}
}

func checkFile(path string, random *rand.Rand) (err error) {
	defer func() {
		if cause := recover(); cause != nil {
			err = fmt.Errorf("bbolt panicked: %v", cause)
		}
	}()
	// bbolt would create a missing file.
	if _, err := os.Stat(path); err != nil {
		return err
	}
	db, err := bolt.Open(path, 0o600, &bolt.Options{NoSync: true, NoGrowSync: true})
	if err != nil {
		return err
	}
	if err := db.View(checkPages); err != nil {
		return err
	}
	if err := db.View(checkBranches); err != nil {
		return err
	}
	records, err := list(db, filepath.Base(path))
	if err != nil {
		return err
	}
	random.Shuffle(len(records), func(i, j int) { records[i], records[j] = records[j], records[i] })
	for part := range transactions {
		from, to := len(records)*part/transactions, len(records)*(part+1)/transactions
		if err := db.Update(func(tx *bolt.Tx) error { return remove(tx, records[from:to]) }); err != nil {
			return err
		}
		if err := db.View(checkPages); err != nil {
			return fmt.Errorf("after %d deletions: %w", to, err)
		}
	}
	return errors.Join(db.View(checkEmpty), db.Close())
}

func checkPages(tx *bolt.Tx) error {
	var found []error
	for err := range tx.Check() {
		found = append(found, err)
	}
	return errors.Join(found...)
}

func checkBranches(tx *bolt.Tx) error {
	for id := 0; ; id++ {
		page, err := tx.Page(id)
		if page == nil {
			return err
		}
		if page.Type == "branch" && page.Count < 2 {
			return fmt.Errorf("the branch on page %d has %d children, but a branch needs at least 2", id, page.Count)
		}
		// The header of a free page is stale.
		if page.Type != "free" {
			id += page.OverflowCount
		}
	}
}

// list returns the records of all buckets and prints how many each bucket has.
func list(db *bolt.DB, file string) (records []record, err error) {
	err = db.View(func(tx *bolt.Tx) error {
		return tx.ForEach(func(name []byte, bucket *bolt.Bucket) error {
			name, before := bytes.Clone(name), len(records)
			err := bucket.ForEach(func(key, _ []byte) error {
				records = append(records, record{name, bytes.Clone(key)})
				return nil
			})
			fmt.Println(file, string(name), len(records)-before)
			return err
		})
	})
	return records, err
}

// remove searches for each record before it deletes it, which proves the keys of the branches.
func remove(tx *bolt.Tx, records []record) error {
	for _, r := range records {
		cursor := tx.Bucket(r.bucket).Cursor()
		if found, _ := cursor.Seek(r.key); !bytes.Equal(found, r.key) {
			return fmt.Errorf("a search in bucket %s misses the key %.40q", r.bucket, r.key)
		}
		if err := cursor.Delete(); err != nil {
			return err
		}
	}
	return nil
}

func checkEmpty(tx *bolt.Tx) error {
	return tx.ForEach(func(name []byte, bucket *bolt.Bucket) error {
		if key, _ := bucket.Cursor().First(); key != nil {
			return fmt.Errorf("bucket %s still has the deleted key %.40q", name, key)
		}
		return nil
	})
}
