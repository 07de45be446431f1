package cluster

import (
	"fmt"
	"path/filepath"
	"strings"
)

// SourceName is the name of the nodes' section for the etcd that tenants follow.
const SourceName = "etcd"

// sourceSize is the number of that etcd's members. They have the last places on the wire.
const sourceSize = 3

// NewSource prepares a new etcd for the cluster's tenants to follow, without starting its members.
// The one before it must have been released.
func (c *Cluster) NewSource(name string) (*Cluster, error) {
	setup := Setup{Server: Etcd{Program: c.Source}, Size: sourceSize, TenantSpecs: []TenantSpec{{Name: DefaultTenant}}, LongLog: true}
	source := &Cluster{Setup: setup, Wire: c.Wire, dir: filepath.Join(c.dir, name), places: c.Size + c.Spares}
	return source, source.populate()
}

// sourceSection returns the table with which a node reaches the members of NewSource.
func (c *Cluster) sourceSection() string {
	var endpoints []string
	for i := range sourceSize {
		endpoints = append(endpoints, fmt.Sprintf(`"http://%s:%d"`, c.Wire.Address(c.Size+c.Spares+i), clientPort))
	}
	return fmt.Sprintf("\n[sources.%s]\nendpoints = [%s]\nrelay_writes = true\n", SourceName, strings.Join(endpoints, ", "))
}
