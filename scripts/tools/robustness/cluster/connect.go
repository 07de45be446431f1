package cluster

import (
	"context"
	"crypto/tls"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/metadata"
)

// TenantHeader names the tenant of a request on a port without TLS.
const TenantHeader = "lattice-tenant"

// Dial makes a client of some nodes that lives until ctx ends. It logs in once if user isn't empty.
// With TLS the client's certificate selects the tenant, and without TLS a header does.
func (t *Tenant) Dial(ctx context.Context, user string, nodes []*Node, options ...grpc.DialOption) (*clientv3.Client, error) {
	var endpoints []string
	for _, node := range nodes {
		endpoints = append(endpoints, node.Endpoint())
	}
	config := ClientConfig(endpoints...)
	config.Context, config.Username, config.Password, config.TLS = ctx, user, user, t.TLS()
	config.DialOptions = append(config.DialOptions, options...)
	if config.TLS == nil && t.Name != DefaultTenant {
		config.DialOptions = append(config.DialOptions,
			grpc.WithChainUnaryInterceptor(t.nameInCall), grpc.WithChainStreamInterceptor(t.nameInStream))
	}
	return clientv3.New(config)
}

// TLS returns the configuration of the tenant's clients, or nil if the cluster has no TLS.
func (t *Tenant) TLS() *tls.Config {
	if t.Cluster.authority == nil {
		return nil
	}
	return t.Cluster.authority.clients[t.Name].Clone()
}

func (t *Tenant) nameInCall(ctx context.Context, method string, request, response any,
	connection *grpc.ClientConn, next grpc.UnaryInvoker, options ...grpc.CallOption) error {
	return next(metadata.AppendToOutgoingContext(ctx, TenantHeader, t.Name), method, request, response, connection, options...)
}

func (t *Tenant) nameInStream(ctx context.Context, stream *grpc.StreamDesc, connection *grpc.ClientConn,
	method string, next grpc.Streamer, options ...grpc.CallOption) (grpc.ClientStream, error) {
	return next(metadata.AppendToOutgoingContext(ctx, TenantHeader, t.Name), stream, connection, method, options...)
}

// ClientConfig describes a client that comes back soon after its node does.
func ClientConfig(endpoints ...string) clientv3.Config {
	return clientv3.Config{
		Endpoints: endpoints,
		Logger:    zap.NewNop(),
		// gRPC lets a connection be silent for ten seconds at least.
		DialKeepAliveTime:    10 * time.Second,
		DialKeepAliveTimeout: 2 * time.Second,
		DialOptions: []grpc.DialOption{grpc.WithConnectParams(grpc.ConnectParams{
			Backoff:           backoff.Config{BaseDelay: 50 * time.Millisecond, Multiplier: 1.6, Jitter: 0.2, MaxDelay: time.Second},
			MinConnectTimeout: 2 * time.Second,
		})},
	}
}
