//go:build suites

// Package suites imports the packages whose tests are run, so that `go mod tidy` keeps their dependencies.
package suites

import (
	_ "go.etcd.io/etcd/tests/v3/common"
	_ "go.etcd.io/etcd/tests/v3/e2e"
	_ "k8s.io/apiserver/pkg/storage/etcd3"
)
