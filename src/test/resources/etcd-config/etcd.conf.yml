# The second member.
name: beta
data-dir: /var/lib/etcd
wal-dir:
listen-client-urls: https://10.0.0.2:2379,https://127.0.0.1:2379
listen-peer-urls: https://10.0.0.2:2380
initial-cluster: alpha=https://10.0.0.1:2380,beta=https://10.0.0.2:2380,gamma=https://10.0.0.3:2380
client-transport-security:
  client-cert-auth: true
  trusted-ca-file: /pki/ca.crt
  cert-file: /pki/server.crt
  key-file: /pki/server.key
peer-transport-security:
  cert-file: /pki/peer.crt
  key-file: /pki/peer.key
  trusted-ca-file: /pki/ca.crt
  allowed-cn: []
listen-metrics-urls: http://127.0.0.1:2381
watch-progress-notify-interval: 5000000000
quota-backend-bytes: 8589934592
