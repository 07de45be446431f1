// The calls and recipes that are timed one at a time, on each member in turn.

package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"math/rand/v2"
	"regexp"
	"slices"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	listPrefix = "list/"
	listKeys   = 10_000
	txnPutsMax = 100
)

// timer measures the part of an operation that counts.
type timer func(call func() error) error

// operation returns an error if the timed call fails, or what it needs before and afterwards.
type operation struct {
	name string
	run  func(ctx context.Context, c *cluster, m *member, timed timer) error
}

// chooseOperations returns nil for an empty pattern.
func chooseOperations(pattern string) ([]operation, error) {
	if pattern == "" {
		return nil, nil
	}
	wanted, err := regexp.Compile(pattern)
	if err != nil {
		return nil, fmt.Errorf("invalid value %q for -operations: %w", pattern, err)
	}
	chosen := slices.DeleteFunc(slices.Concat(grpcOperations, jsonOperations), func(o operation) bool {
		return !wanted.MatchString(o.name) || o.name == loginName && !*secure
	})
	if len(chosen) == 0 {
		return nil, fmt.Errorf("no operation matches %q. Use . for all of them", pattern)
	}
	return chosen, nil
}

// noise returns text that compresses as little as real values do.
func noise(size int) string {
	data := make([]byte, size)
	for i := range data {
		data[i] = byte('0' + rand.IntN(64))
	}
	return string(data)
}

func numbered(prefix string, number int) string { return fmt.Sprintf("%s%05d", prefix, number) }

func puts(prefix string, first, count int, value string) (all []clientv3.Op) {
	for k := range count {
		all = append(all, clientv3.OpPut(numbered(prefix, first+k), value))
	}
	return all
}

func fill(ctx context.Context, client *clientv3.Client, prefix string, keys int) error {
	for first := 0; first < keys; first += txnPutsMax {
		if _, err := client.Txn(ctx).Then(puts(prefix, first, min(txnPutsMax, keys-first), noise(1000))...).Commit(); err != nil {
			return err
		}
	}
	return nil
}

// repeat runs an operation for some time, and equally often on each member.
func (c *cluster) repeat(ctx context.Context, o operation, length time.Duration) (s sample) {
	for end := time.Now().Add(length); s.failed == 0 && (s.ms == nil || time.Now().Before(end)); {
		for _, m := range c.members {
			var took time.Duration
			limited, cancel := context.WithTimeout(ctx, 30*time.Second)
			err := o.run(limited, c, m, func(call func() error) error {
				began := time.Now()
				defer func() { took = time.Since(began) }()
				return call()
			})
			cancel()
			must(ctx.Err())
			if s = s.with(took, err); err != nil {
				log.Printf("zones: %s on %s has failed: %v", o.name, c.name, err)
			}
		}
	}
	return s
}

// prepare stores what the operations read, and nothing else, so that all snapshots have the same contents.
func (c *cluster) prepare(ctx context.Context) {
	root := c.members[0].root
	_, deleteErr := root.Delete(ctx, "", clientv3.WithPrefix())
	put, err := root.Put(ctx, largeKey, largeValue)
	must(errors.Join(deleteErr, err, fill(ctx, root, listPrefix, listKeys)))
	_, err = root.Compact(ctx, put.Header.Revision, clientv3.WithCompactPhysical())
	must(err)
	for _, m := range c.members {
		_, err := m.root.Defragment(ctx, m.url)
		must(err)
	}
}

func compareOperations(ctx context.Context, clusters []*cluster, s setting, chosen []operation) {
	for i, c := range clusters {
		if i > 0 {
			c.warmUp(ctx, s, *warm/2)
		}
		c.prepare(ctx)
		c.apply(s)
		if i > 0 {
			for _, o := range chosen {
				c.repeat(ctx, o, *warm/2/time.Duration(len(chosen)))
			}
			c.prepare(ctx)
		}
	}
	printHead(clusters, "Operation")
	for _, o := range chosen {
		turns := make([][]sample, len(clusters))
		for range *rounds {
			for i, c := range clusters {
				turns[i] = append(turns[i], c.repeat(ctx, o, *turn/10))
			}
		}
		fmt.Println(formatRow(o.name, turns))
	}
}
