package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"io.lattice/tools/robustness/cluster"
)

const (
	administrator  = "operator"
	attemptTimeout = 30 * time.Second
	attemptPause   = 100 * time.Millisecond
	retryTimeout   = 3 * time.Minute
)

// retry repeats an attempt until it succeeds, for at most retryTimeout.
func retry(ctx context.Context, attempt func(context.Context) error) error {
	for began := time.Now(); ; time.Sleep(attemptPause) {
		limited, cancel := context.WithTimeout(ctx, attemptTimeout)
		err := attempt(limited)
		cancel()
		if err == nil || ctx.Err() != nil || time.Since(began) > retryTimeout {
			return errors.Join(context.Cause(ctx), err)
		}
	}
}

// connect opens a gRPC connection with a new certificate. It logs in if user is not empty; the password is the user's name.
func (n *node) connect(ctx context.Context, identity, user string) (_ *clientv3.Client, err error) {
	config := cluster.ClientConfig("https://" + n.host + clientPort)
	config.Context, config.Username, config.Password = ctx, user, user
	if config.TLS, err = n.authority.Client(identity); err != nil {
		return nil, err
	}
	return clientv3.New(config)
}

// request makes an HTTP request as the administrator, on a new connection.
func (n *node) request(ctx context.Context, method, path, body string) (string, error) {
	config, err := n.authority.Client(administrator)
	if err != nil {
		return "", err
	}
	request, err := http.NewRequestWithContext(ctx, method, "https://"+n.host+clientPort+path, strings.NewReader(body))
	if err != nil {
		return "", err
	}
	response, err := (&http.Transport{TLSClientConfig: config, DisableKeepAlives: true}).RoundTrip(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s on %s: %s: %s", path, n.name, response.Status, text)
	}
	return string(text), err
}

// get repeats a GET until it succeeds.
func (n *node) get(ctx context.Context, path string) (text string, err error) {
	err = retry(ctx, func(ctx context.Context) (err error) {
		text, err = n.request(ctx, http.MethodGet, path, "")
		return err
	})
	return text, err
}

// administer repeats a call of the Admin service until its response contains the wanted text.
func (n *node) administer(ctx context.Context, route, body, wanted string) error {
	return retry(ctx, func(ctx context.Context) error {
		text, err := n.request(ctx, http.MethodPost, "/v3/lattice/"+route, body)
		if err == nil && !strings.Contains(text, wanted) {
			err = fmt.Errorf("%s on %s: the response %s lacks %s", route, n.name, text, wanted)
		}
		return err
	})
}
