package main

import (
	"context"
	"time"
)

// grantTTL is the TTL in seconds of the leases that stay in the store.
const grantTTL = 3600

// runGrant grants leases as fast as the clients can, each client in its tenant.
func runGrant(s settings, opened *connections) (result, error) {
	t := &trial{settings: s}
	ids := leaseIDs(s.leases)
	if err := t.begin(); err != nil {
		return result{}, err
	}
	err := forEach(context.Background(), s.clients, s.leases, func(ctx context.Context, client, index int) error {
		recorder := t.recorder()
		defer recorder.close()
		start := time.Now()
		err := grant(inTenant(ctx, client, s), opened.lease[client%len(opened.lease)], ids[index], grantTTL)
		recorder.record(start, time.Now())
		return err
	})
	if err != nil {
		return result{}, err
	}
	if err := t.end(); err != nil {
		return result{}, err
	}
	measured := t.result(0)
	measured.Leases = s.leases
	return measured, nil
}
