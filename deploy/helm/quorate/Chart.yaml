apiVersion: v2
name: quorate
description: Raft-based coordination service for ZooKeeper, etcd and HTTP clients
type: application
# tools/lib/release/set-version sets both versions.
version: 0.13.0-SNAPSHOT
appVersion: 0.13.0-SNAPSHOT
kubeVersion: ">=1.31.0-0"
keywords: [coordination, zookeeper, etcd, locks, consensus]
