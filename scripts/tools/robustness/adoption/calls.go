package adoption

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"io.lattice/tools/robustness/cluster"
	"io.lattice/tools/robustness/message"
)

// The numbers of the fields and states in admin.proto and store.proto.
const (
	requestTenant = 1
	requestSource = 2
	requestFence  = 2
	requestForce  = 3

	statusState    = 2
	statusVerified = 3
	statusProblem  = 4
	statusAdoption = 9
	adoptionReport = 6
	reportEndpoint = 1

	stateNone      = 0
	stateSwitching = 5
	stateSwitched  = 6
)

const (
	callLimit = 5 * time.Second
	pollPause = 50 * time.Millisecond
)

// status is a decoded AdoptionStatus.
type status struct{ message.Message }

func (s status) verified() bool { return s.Number(statusVerified) != 0 }

func (s status) is(state int64) bool { return s.Number(statusState) == state }

// endpoint returns the URL of the member that is followed.
func (s status) endpoint() (string, error) {
	adoption, err := message.Decode(s.Bytes(statusAdoption))
	if err != nil {
		return "", err
	}
	report, err := message.Decode(adoption.Bytes(adoptionReport))
	return report.Text(reportEndpoint), err
}

// call asks any node.
func (a *Adoption) call(ctx context.Context, method string, fields ...[]byte) (status, error) {
	ctx, cancel := context.WithTimeout(ctx, callLimit)
	defer cancel()
	c := a.tenant.Cluster
	fields = append(fields, message.Texts(requestTenant, a.tenant.Name))
	response, err := message.CallAdmin(ctx, c.Tenants[0].Probe(c.Nodes[rand.IntN(len(c.Nodes))]), method, fields...)
	return status{response}, err
}

// repeat makes a call until its response meets a condition.
func (a *Adoption) repeat(ctx context.Context, done func(status) bool, method string, fields ...[]byte) (status, error) {
	ctx, cancel := context.WithTimeout(ctx, cluster.Patience)
	defer cancel()
	for last := ""; ; time.Sleep(pollPause) {
		found, err := a.call(ctx, method, fields...)
		switch {
		case ctx.Err() != nil:
			return found, fmt.Errorf("%s has not succeeded (%w): %s", method, ctx.Err(), last)
		case err != nil:
			last = err.Error()
		case done(found):
			return found, nil
		default:
			last = fmt.Sprintf("state %d, problem %q", found.Number(statusState), found.Text(statusProblem))
		}
	}
}

func (a *Adoption) await(ctx context.Context, done func(status) bool) (status, error) {
	return a.repeat(ctx, done, "DescribeAdoption")
}

// requestSwitch forces one attempt, because a client writes to etcd directly.
func (a *Adoption) requestSwitch(ctx context.Context) error {
	_, err := a.repeat(ctx, func(status) bool { return true }, "SwitchAdoption",
		message.Fixed(requestFence, rand.Uint64()|1), message.Flag(requestForce, true))
	return err
}
