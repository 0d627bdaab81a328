{{- $name := include "quorate.fullname" . }}
# Headless Service: gives each member a stable DNS name.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-members
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
    app.kubernetes.io/component: members
spec:
  clusterIP: None
  publishNotReadyAddresses: true # members must discover each other before they are ready
  selector:
    {{- include "quorate.selector" . | nindent 4 }}
  ports:
    - {name: replication, port: 9641}
    - {name: {{ lower (include "quorate.scheme" .) }}, port: 8080} # for Prometheus; Istio takes the protocol from the name
---
# Client Service: routes to any ready member. ZooKeeper and etcd clients may also list the members directly.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
  {{- with .Values.service.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  selector:
    {{- include "quorate.selector" . | nindent 4 }}
  ports:
    - {name: {{ lower (include "quorate.scheme" .) }}, port: 8080, targetPort: http}
    {{- range include "quorate.ports" . | fromJsonArray }}
    {{- if ne .name "dns" }}
    - {name: {{ .name }}, port: {{ .port }}, targetPort: {{ .name }}}
    {{- end }}
    {{- end }}
{{- range include "quorate.ports" . | fromJsonArray }}
{{- if eq .name "dns" }}
---
# DNS has no authentication, so it stays inside Kubernetes whatever service.type is.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-dns
  labels:
    {{- include "quorate.labels" $ | nindent 4 }}
spec:
  selector:
    {{- include "quorate.selector" $ | nindent 4 }}
  ports:
    - {name: dns, port: {{ .port }}}
    - {name: dns-udp, port: {{ .port }}, protocol: UDP}
{{- end }}
{{- end }}
