apiVersion: v1
kind: Pod
metadata:
  name: etcd
spec:
  containers:
  - name: backup
    command: [backup, --name=other]
  - name: etcd
    image: registry.k8s.io/etcd:3.6.4-0
    env:
    - name: HOST
      value: 10.0.0.2
    - name: ETCD_QUOTA_BACKEND_BYTES
      value: "8589934592"
    command:
    - etcd
    - --cert-file=/pki/server.crt
    - --client-cert-auth=true
    - --data-dir=/var/lib/etcd
    - --initial-cluster=beta=https://10.0.0.2:2380,alpha=https://10.0.0.1:2380,gamma=https://10.0.0.3:2380
    - --key-file=/pki/server.key
    - --listen-client-urls=https://127.0.0.1:2379,https://$(HOST):2379
    - --listen-metrics-urls=http://127.0.0.1:2381
    - --listen-peer-urls=https://$(HOST):2380
    - --name=beta
    - --peer-cert-file=/pki/peer.crt
    - --peer-client-cert-auth=true
    - --peer-key-file=/pki/peer.key
    - --peer-trusted-ca-file=/pki/ca.crt
    - --trusted-ca-file=/pki/ca.crt
    - --watch-progress-notify-interval=5s
  hostNetwork: true
