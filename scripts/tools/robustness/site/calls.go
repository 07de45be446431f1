package site

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"

	clientv3 "go.etcd.io/etcd/client/v3"

	"io.lattice/tools/robustness/cluster"
)

// Caller is a client with a certificate for an identity. It may ask for a tenant by a TLS server name or by a header.
type Caller struct{ Identity, ServerName, Tenant string }

// Fields are a JSON object.
type Fields = map[string]any

// RefusedError is a node's response other than a success.
type RefusedError struct {
	Status int
	Text   string
}

func (e *RefusedError) Error() string { return fmt.Sprintf("HTTP %d: %s", e.Status, e.Text) }

// Call posts a request to the JSON gateway, or gets the path if request is nil. response may be nil.
func (n *Node) Call(ctx context.Context, caller Caller, path string, request Fields, response any) error {
	body, err := n.exchange(ctx, caller, path, request)
	if err == nil && response != nil {
		err = json.Unmarshal(body, response)
	}
	if err != nil {
		return fmt.Errorf("%s calls %s on %s: %w", caller.Identity, path, n.Name, err)
	}
	return nil
}

func (n *Node) exchange(ctx context.Context, caller Caller, path string, fields Fields) (body []byte, err error) {
	method := http.MethodGet
	if fields != nil {
		method = http.MethodPost
		if body, err = json.Marshal(fields); err != nil {
			return nil, err
		}
	}
	request, err := http.NewRequestWithContext(ctx, method, n.endpoint()+path, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	if caller.Tenant != "" {
		request.Header.Set("Grpc-Metadata-"+cluster.TenantHeader, caller.Tenant)
	}
	transport, err := n.transport(caller)
	if err != nil {
		return nil, err
	}
	response, err := transport.RoundTrip(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	if body, err = io.ReadAll(response.Body); err == nil && response.StatusCode != http.StatusOK {
		err = &RefusedError{response.StatusCode, string(bytes.TrimSpace(body))}
	}
	return body, err
}

// transport keeps connections open, so that a revocation meets a client that was admitted before it.
func (n *Node) transport(caller Caller) (*http.Transport, error) {
	caller.Tenant = ""
	known, found := n.transports.Load(caller)
	if !found {
		config, err := n.site.authority.Client(caller.Identity)
		if err != nil {
			return nil, err
		}
		config.ServerName = caller.ServerName
		known, _ = n.transports.LoadOrStore(caller, &http.Transport{TLSClientConfig: config})
	}
	return known.(*http.Transport), nil
}

// Put stores a key.
func (n *Node) Put(ctx context.Context, caller Caller, key, value string) error {
	return n.Call(ctx, caller, "/v3/kv/put", Fields{"key": []byte(key), "value": []byte(value)}, nil)
}

// Read returns all keys and values that the caller gets.
func (n *Node) Read(ctx context.Context, caller Caller) (map[string]string, error) {
	var response struct{ Kvs []struct{ Key, Value []byte } }
	err := n.Call(ctx, caller, "/v3/kv/range", Fields{"key": []byte{0}, "range_end": []byte{0}}, &response)
	content := map[string]string{}
	for _, kv := range response.Kvs {
		content[string(kv.Key)] = string(kv.Value)
	}
	return content, err
}

// Admin calls a route of the Admin service once, as the administrator.
func (n *Node) Admin(ctx context.Context, route string, request Fields, response any) error {
	return n.Call(ctx, Caller{Identity: Administrator}, "/v3/lattice/"+route, request, response)
}

// AwaitAdmin repeats a call of Admin until it succeeds.
func (n *Node) AwaitAdmin(route string, request Fields, response any) error {
	return n.site.Await(func(ctx context.Context) error { return n.Admin(ctx, route, request, response) })
}

// AwaitGRPC repeats an attempt with the administrator's gRPC client, for the calls that have no route.
func (n *Node) AwaitGRPC(attempt func(context.Context, *clientv3.Client) error) (err error) {
	config := cluster.ClientConfig(n.endpoint())
	if config.TLS, err = n.site.authority.Client(Administrator); err != nil {
		return err
	}
	client, err := clientv3.New(config)
	if err != nil {
		return err
	}
	defer client.Close()
	return n.site.Await(func(ctx context.Context) error { return attempt(ctx, client) })
}
