package rogue

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"strings"

	"io.lattice/tools/robustness/cluster"
)

// This file has the abuses below gRPC: bare connections and the JSON gateway.

// dial opens a connection that is closed when ctx ends. config is nil for a port without TLS.
func (s *session) dial(ctx context.Context, config *tls.Config) (connection net.Conn, err error) {
	if config == nil {
		connection, err = (&net.Dialer{}).DialContext(ctx, "tcp", s.node.Address())
	} else {
		connection, err = (&tls.Dialer{Config: config}).DialContext(ctx, "tcp", s.node.Address())
	}
	if err == nil {
		context.AfterFunc(ctx, func() { _ = connection.Close() })
	}
	return connection, err
}

// post starts a request that announces a body of that length, and sends the given part of it.
func (s *session) post(ctx context.Context, config *tls.Config, length int, body []byte) (net.Conn, error) {
	connection, err := s.dial(ctx, config)
	if err != nil {
		return nil, err
	}
	_, err = fmt.Fprintf(connection, "POST /v3/kv/range HTTP/1.1\r\nHost: %s\r\n%s: %s\r\nConnection: close\r\nContent-Length: %d\r\n\r\n",
		s.node.Host, cluster.TenantHeader, s.tenant.Name, length)
	if err == nil {
		_, err = connection.Write(body)
	}
	return connection, err
}

func openConnections(ctx context.Context, s *session) error {
	return hoard(ctx, 3000, func() error {
		_, err := s.dial(ctx, s.tenant.TLS())
		return err
	})
}

// postLargeJSON posts bodies that become large trees. Where the port has TLS, it shows no certificate.
func postLargeJSON(ctx context.Context, s *session) error {
	body := []byte(`{"x":[` + strings.Repeat("0,", 8_000_000) + `0]}`)
	anonymous := s.tenant.TLS()
	if anonymous != nil {
		anonymous.Certificates = nil
	}
	return flood(ctx, 2, func() error {
		request, cancel := context.WithCancel(ctx)
		defer cancel()
		connection, err := s.post(request, anonymous, len(body), body)
		if err == nil {
			_, err = io.Copy(io.Discard, connection)
		}
		rest(ctx, 4*refusedPause)
		return err
	})
}

// leaveBodiesUnfinished sends all of a large body except its last byte, on many connections.
func leaveBodiesUnfinished(ctx context.Context, s *session) error {
	body := []byte(`{"key":"` + strings.Repeat("A", 1<<20) + `"`)
	return flood(ctx, 300, func() error {
		_, err := s.post(ctx, s.tenant.TLS(), len(body)+1, body)
		if err == nil {
			<-ctx.Done()
		}
		return err
	})
}
