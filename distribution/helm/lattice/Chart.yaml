apiVersion: v2
name: lattice
description: An etcd v3 compatible, Raft-replicated key-value store
type: application
version: 0.7.0
appVersion: 0.7.0
kubeVersion: ">=1.26.0-0"
