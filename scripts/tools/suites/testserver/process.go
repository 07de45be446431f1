// Package testserver is copied into Kubernetes' package of that name, where it replaces the embedded etcd.
package testserver

import (
	"fmt"
	"net/http"
	"os/exec"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.etcd.io/etcd/server/v3/embed"
)

// startProcess runs the etcd on the PATH until the test ends. It passes on the settings that the storage tests change.
func startProcess(t testing.TB, config *embed.Config) (endpoints []string) {
	client, peer := config.ListenClientUrls[0].String(), config.ListenPeerUrls[0].String()
	server := exec.Command("etcd", "--name", config.Name, "--data-dir", config.Dir, "--log-level", "warn",
		"--listen-client-urls", client, "--advertise-client-urls", client,
		"--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer, "--initial-cluster", config.InitialCluster,
		fmt.Sprint("--unsafe-no-fsync=", config.UnsafeNoFsync))
	if interval := config.WatchProgressNotifyInterval; interval > 0 {
		server.Args = append(server.Args, "--watch-progress-notify-interval", interval.String())
	}
	server.Stderr = t.Output()
	require.NoError(t, server.Start())
	t.Cleanup(func() {
		require.NoError(t, server.Process.Kill())
		require.EqualError(t, server.Wait(), "signal: killed", "the server has ended by itself")
	})
	require.Eventually(t, func() bool { return isHealthy(client) }, 2*time.Minute, 20*time.Millisecond, "the server is not healthy")
	return []string{client}
}

func isHealthy(endpoint string) bool {
	response, err := http.Get(endpoint + "/health")
	if err != nil {
		return false
	}
	defer response.Body.Close()
	return response.StatusCode == http.StatusOK
}
