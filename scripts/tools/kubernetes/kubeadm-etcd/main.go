// Command kubeadm-etcd does to an etcd what kubeadm does, by kubeadm's own code, and needs no Kubernetes for it.
//
//	kubeadm-etcd command NAME ADDRESS PKI DATA [NAME=PEERURL …]   prints the static pod's command, an argument a line
//	kubeadm-etcd probes NAME ADDRESS PKI DATA                     prints the URLs of its probes
//	kubeadm-etcd add ENDPOINT PKI NAME ADDRESS                    adds a learner, and prints all members as NAME=PEERURL
//	kubeadm-etcd promote ENDPOINT PKI ADDRESS                     makes it a voter, and waits until all members are healthy
//	kubeadm-etcd remove ENDPOINT PKI ADDRESS                      removes a member, as kubeadm reset does
package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	v1 "k8s.io/api/core/v1"
	"k8s.io/kubernetes/cmd/kubeadm/app/apis/kubeadm"
	"k8s.io/kubernetes/cmd/kubeadm/app/constants"
	"k8s.io/kubernetes/cmd/kubeadm/app/phases/etcd"
	etcdutil "k8s.io/kubernetes/cmd/kubeadm/app/util/etcd"
)

const (
	healthyTries = 8
	healthyPause = 5 * time.Second
)

func main() {
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "kubeadm-etcd:", err)
		os.Exit(1)
	}
}

func run(args []string) error {
	switch {
	case len(args) >= 5 && args[0] == "command":
		members, err := parse(args[5:])
		if err != nil {
			return err
		}
		for _, argument := range container(args[1], args[2], args[3], args[4], members).Command {
			fmt.Println(argument)
		}
		return nil
	case len(args) == 5 && args[0] == "probes":
		pod := container(args[1], args[2], args[3], args[4], nil)
		for _, probe := range []*v1.Probe{pod.StartupProbe, pod.LivenessProbe, pod.ReadinessProbe} {
			get := probe.HTTPGet
			fmt.Printf("%s://%s:%d%s\n", strings.ToLower(string(get.Scheme)), get.Host, port(pod, get.Port.String()), get.Path)
		}
		return nil
	case len(args) == 5 && args[0] == "add":
		return add(args[1], args[2], args[3], args[4])
	case len(args) == 4 && args[0] == "promote":
		return promote(args[1], args[2], args[3])
	case len(args) == 4 && args[0] == "remove":
		return remove(args[1], args[2], args[3])
	default:
		return errors.New("wrong arguments: see the comment in its source")
	}
}

func parse(members []string) ([]etcdutil.Member, error) {
	var parsed []etcdutil.Member
	for _, member := range members {
		name, url, found := strings.Cut(member, "=")
		if !found {
			return nil, fmt.Errorf("invalid member %q: expected NAME=PEERURL", member)
		}
		parsed = append(parsed, etcdutil.Member{Name: name, PeerURL: url})
	}
	return parsed, nil
}

func container(name, address, pki, data string, members []etcdutil.Member) v1.Container {
	cluster := &kubeadm.ClusterConfiguration{
		KubernetesVersion: constants.CurrentKubernetesVersion.String(),
		CertificatesDir:   pki,
		Etcd:              kubeadm.Etcd{Local: &kubeadm.LocalEtcd{DataDir: data}},
	}
	return etcd.GetEtcdPodSpec(cluster, endpoint(address), name, members).Spec.Containers[0]
}

func endpoint(address string) *kubeadm.APIEndpoint {
	return &kubeadm.APIEndpoint{AdvertiseAddress: address}
}

// The number of a port that a probe names.
func port(pod v1.Container, name string) int32 {
	for _, port := range pod.Ports {
		if port.Name == name {
			return port.ContainerPort
		}
	}
	return 0
}

func connect(address, pki string) (*etcdutil.Client, error) {
	client, err := etcdutil.New(
		[]string{address},
		filepath.Join(pki, constants.EtcdCACertName),
		filepath.Join(pki, constants.EtcdHealthcheckClientCertName),
		filepath.Join(pki, constants.EtcdHealthcheckClientKeyName))
	if err != nil {
		return nil, err
	}
	return client, client.Sync()
}

func add(address, pki, name, added string) error {
	client, err := connect(address, pki)
	if err != nil {
		return err
	}
	members, err := client.AddMemberAsLearner(name, etcdutil.GetPeerURL(endpoint(added)))
	for _, member := range members {
		fmt.Printf("%s=%s\n", member.Name, member.PeerURL)
	}
	return err
}

func promote(address, pki, promoted string) error {
	client, err := connect(address, pki)
	if err != nil {
		return err
	}
	id, err := client.GetMemberID(etcdutil.GetPeerURL(endpoint(promoted)))
	if err != nil {
		return err
	}
	if err := client.MemberPromote(id); err != nil {
		return err
	}
	_, err = client.WaitForClusterAvailable(healthyTries, healthyPause)
	return err
}

func remove(address, pki, removed string) error {
	client, err := connect(address, pki)
	if err != nil {
		return err
	}
	id, err := client.GetMemberID(etcdutil.GetPeerURL(endpoint(removed)))
	if err != nil {
		return err
	}
	_, err = client.RemoveMember(id)
	return err
}
