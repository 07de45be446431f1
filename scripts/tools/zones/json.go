// The operations of the JSON gateway, over HTTP/1.1 connections that stay open.

package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
)

type object = map[string]any

var jsonOperations = []operation{
	{"JSON: get", post("kv/range", object{"key": []byte(numbered(listPrefix, 1))})},
	{"JSON: range of 100 keys", post("kv/range", object{"key": []byte(listPrefix + "001"), "range_end": []byte(listPrefix + "002")})},
	{"JSON: range of 10,000 keys", post("kv/range", object{"key": []byte(listPrefix), "range_end": []byte(listPrefix + "a")})},
	{"JSON: put", post("kv/put", object{"key": []byte("small"), "value": []byte(smallValue)})},
	{"JSON: put of 1 MB", post("kv/put", object{"key": []byte(largeKey), "value": []byte(largeValue)})},
	{"JSON: guarded transaction", post("kv/txn", object{
		"compare": []object{{"key": []byte("small"), "target": "MOD", "result": "GREATER", "mod_revision": -1}},
		"success": []object{{"request_put": object{"key": []byte("small"), "value": []byte(smallValue)}}},
	})},
	{"JSON: deletion of 1 key", func(ctx context.Context, c *cluster, m *member, timed timer) error {
		return errors.Join(fill(ctx, m.client, "deleted/", 1), post("kv/deleterange", object{"key": []byte(numbered("deleted/", 0))})(ctx, c, m, timed))
	}},
	{"JSON: lease grant", post("lease/grant", object{"TTL": leaseTTL})},
}

// gateway is a client of one member's JSON gateway.
type gateway struct {
	http.Client
	token string
}

var gateways = map[*member]*gateway{}

func gatewayOf(ctx context.Context, c *cluster, m *member) *gateway {
	if gateways[m] == nil {
		gateways[m] = &gateway{Client: http.Client{Transport: &http.Transport{TLSClientConfig: c.tls}}}
		if *secure {
			login, err := m.client.Authenticate(ctx, plainUser, plainUser)
			must(err)
			gateways[m].token = login.Token
		}
	}
	return gateways[m]
}

func post(path string, body object) func(context.Context, *cluster, *member, timer) error {
	encoded, err := json.Marshal(body)
	must(err)
	return func(ctx context.Context, c *cluster, m *member, timed timer) error {
		g := gatewayOf(ctx, c, m)
		request, err := http.NewRequestWithContext(ctx, http.MethodPost, m.url+"/v3/"+path, bytes.NewReader(encoded))
		must(err)
		if g.token != "" {
			request.Header.Set("Authorization", g.token)
		}
		return timed(func() error {
			response, err := g.Do(request)
			if err != nil {
				return err
			}
			if _, err = io.Copy(io.Discard, response.Body); response.StatusCode != http.StatusOK {
				err = fmt.Errorf("the response has the status %s", response.Status)
			}
			return errors.Join(err, response.Body.Close())
		})
	}
}
