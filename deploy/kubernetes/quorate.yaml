# Three-member cluster. First run: kubectl create secret generic quorate --from-literal=members-secret="$(openssl rand -base64 32)"
# docs/operating/deploying.md explains these settings and how to enable TLS.

# Headless Service: gives each member a stable DNS name.
apiVersion: v1
kind: Service
metadata:
  name: quorate-members
  labels: {app: quorate}
spec:
  clusterIP: None
  publishNotReadyAddresses: true # members must discover each other before they are ready
  selector: {app: quorate}
  ports:
    - {name: replication, port: 9641}
---
# Client Service: routes to any ready member. ZooKeeper and etcd clients may also list the members directly.
apiVersion: v1
kind: Service
metadata:
  name: quorate
  labels: {app: quorate}
spec:
  selector: {app: quorate}
  ports:
    - {name: http, port: 8080}
    - {name: zookeeper, port: 2181}
    - {name: zookeeper-tls, port: 2281}
    - {name: etcd, port: 2379}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: quorate
  labels: {app: quorate}
spec:
  serviceName: quorate-members
  replicas: 3
  ordinals: {start: 1} # the pod ordinal is the member ID; requires Kubernetes 1.31 or later
  podManagementPolicy: Parallel # a quorum must start together
  selector:
    matchLabels: {app: quorate}
  template:
    metadata:
      labels: {app: quorate}
    spec:
      terminationGracePeriodSeconds: 620 # up to 600 s for the preStop hook
      enableServiceLinks: false
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {app: quorate}
      containers:
        - name: quorate
          image: quorate
          env:
            - name: QUORATE_ID
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['apps.kubernetes.io/pod-index']
            - {name: QUORATE_DATA_DIR, value: /data}
            - name: QUORATE_MEMBERS
              value: "1@quorate-1.quorate-members:9641,2@quorate-2.quorate-members:9641,3@quorate-3.quorate-members:9641"
            - name: QUORATE_MEMBERS_SECRET
              valueFrom: {secretKeyRef: {name: quorate, key: members-secret}}
            - {name: QUORATE_ALLOWED_HOSTS, value: "quorate,*.svc.cluster.local"}
            - {name: QUORATE_ZOOKEEPER_MAX_CONNECTIONS_PER_ADDRESS, value: "0"} # behind a sidecar, all clients have one address
          envFrom: # additional configuration, for example QUORATE_TLS_CERTIFICATES
            - configMapRef: {name: quorate, optional: true}
          ports:
            - {name: http, containerPort: 8080}
            - {name: zookeeper, containerPort: 2181}
            - {name: zookeeper-tls, containerPort: 2281}
            - {name: etcd, containerPort: 2379}
            - {name: replication, containerPort: 9641}
          lifecycle:
            preStop: # a rolling update may delete this pod although another one is down
              httpGet: {path: /cluster/safe-to-stop, port: http}
          startupProbe: # succeeds while the member still loads its data; readiness waits for that
            httpGet: {path: /actuator/health/liveness, port: http}
            periodSeconds: 2
            failureThreshold: 300
            terminationGracePeriodSeconds: 20
          readinessProbe:
            httpGet: {path: /actuator/health/readiness, port: http}
            periodSeconds: 3
            timeoutSeconds: 2
          livenessProbe:
            httpGet: {path: /actuator/health/liveness, port: http}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
            terminationGracePeriodSeconds: 20
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true # a member writes to its data directory only
            capabilities: {drop: [ALL]}
          resources:
            requests: {cpu: 500m, memory: 1Gi}
            limits: {memory: 1Gi}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: tls, mountPath: /tls, readOnly: true}
      volumes:
        - name: tls
          secret: {secretName: quorate-tls, optional: true}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 10Gi}}
---
# Nodes are drained one at a time.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: quorate
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: quorate}
