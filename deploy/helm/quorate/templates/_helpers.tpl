{{- define "quorate.name" -}}
{{- default .Chart.Name .Values.nameOverride | trunc 40 | trimSuffix "-" }}
{{- end }}

{{/* At most 40 characters, because the derived pod and headless Service names must fit in 63. */}}
{{- define "quorate.fullname" -}}
{{- $name := include "quorate.name" . }}
{{- if .Values.fullnameOverride }}
{{- .Values.fullnameOverride | trunc 40 | trimSuffix "-" }}
{{- else if contains $name .Release.Name }}
{{- .Release.Name | trunc 40 | trimSuffix "-" }}
{{- else }}
{{- printf "%s-%s" .Release.Name $name | trunc 40 | trimSuffix "-" }}
{{- end }}
{{- end }}

{{- define "quorate.selector" -}}
app.kubernetes.io/name: {{ include "quorate.name" . }}
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{- define "quorate.labels" -}}
{{ include "quorate.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" }}
{{- end }}

{{/* The DNS name of member .id within its namespace. */}}
{{- define "quorate.host" -}}
{{- $name := include "quorate.fullname" .root }}
{{- printf "%s-%d.%s-members" $name (int .id) $name }}
{{- end }}

{{/* Members advertise these names to clients, so they include the namespace unless the certificate may lack it. */}}
{{- define "quorate.members" -}}
{{- $suffix := printf ".%s.svc" .Release.Namespace }}
{{- if and .Values.tls.existing (not .Values.tls.existingHasNamespace) }}
{{- $suffix = "" }}
{{- end }}
{{- $members := list }}
{{- range $id := untilStep 1 (int (add1 .Values.members)) 1 }}
{{- $members = append $members (printf "%d@%s%s:9641" $id (include "quorate.host" (dict "root" $ "id" $id)) $suffix) }}
{{- end }}
{{- join "," $members }}
{{- end }}

{{/* The DNS names of the client Service, plus allowedHosts. */}}
{{- define "quorate.names" -}}
{{- $name := include "quorate.fullname" . }}
{{- $inside := list $name (printf "%s.%s" $name .Release.Namespace) (printf "%s.%s.svc" $name .Release.Namespace) }}
{{- concat $inside .Values.allowedHosts | toJson }}
{{- end }}

{{/* The name of the certificate Secret; empty without TLS. */}}
{{- define "quorate.certificate" -}}
{{- if .Values.tls.existing }}
{{- .Values.tls.existing }}
{{- else if .Values.tls.issuer.name }}
{{- include "quorate.fullname" . }}-tls
{{- end }}
{{- end }}

{{/* The CA bundle of tls.trusted as a JSON object of kind (secret or configMap), name and key; {} if there is none. */}}
{{- define "quorate.trusted" -}}
{{- $given := default dict .Values.tls.trusted }}
{{- $name := or $given.secret $given.configMap }}
{{- if and $given.secret $given.configMap }}
{{- fail "tls.trusted.secret and tls.trusted.configMap are mutually exclusive: set only one" }}
{{- else if not $name }}
{{- toJson dict }}
{{- else if not (include "quorate.certificate" .) }}
{{- fail "tls.trusted needs TLS: set tls.issuer.name or tls.existing" }}
{{- else }}
{{- dict "kind" (empty $given.secret | ternary "configMap" "secret") "name" $name "key" (default "ca.crt" $given.key) | toJson }}
{{- end }}
{{- end }}

{{/* A digest may also be given as the tag, or as part of the repository. */}}
{{- define "quorate.image" -}}
{{- $image := .Values.image }}
{{- if contains "@" $image.repository }}
{{- if or $image.tag $image.digest }}
{{- fail "image.repository already contains a digest: leave image.tag and image.digest empty" }}
{{- end }}
{{- $image.repository }}
{{- else if $image.digest }}
{{- printf "%s@%s" $image.repository $image.digest }}
{{- else if regexMatch "^@?sha(256|512):" (default "" $image.tag) }}
{{- printf "%s@%s" $image.repository (trimPrefix "@" $image.tag) }}
{{- else }}
{{- printf "%s:%s" $image.repository (default .Chart.AppVersion $image.tag) }}
{{- end }}
{{- end }}

{{/* The enabled ZooKeeper, etcd and DNS ports from settings, as a JSON list of name and port. */}}
{{- define "quorate.ports" -}}
{{- $plainHttp := get (include "quorate.settings" . | fromJson) "quorate.tls.http-port" | toString }}
{{- $isTlsOnly := and (ne (include "quorate.certificate" .) "") (has $plainHttp (list "" "-1")) }}
{{- $known := list (list "zookeeper" "quorate.zookeeper.port" (ternary -1 2181 $isTlsOnly)) }}
{{- if include "quorate.certificate" . }}
{{- $known = append $known (list "zookeeper-tls" "quorate.zookeeper.secure-port" 2281) }}
{{- end }}
{{- $ports := list }}
{{- range concat $known (list (list "etcd" "quorate.etcd.port" 2379) (list "dns" "quorate.dns.port" -1)) }}
{{- $given := get (include "quorate.settings" $ | fromJson) (index . 1) | toString }}
{{- $port := ternary (index . 2) (atoi $given) (eq $given "") }}
{{- if eq $port 0 }}
{{- fail (printf "settings has %s=%s, but a Service needs a fixed port: set a number from 1 to 65535, or -1 to disable it" (index . 1) $given) }}
{{- else if gt $port 0 }}
{{- $ports = append $ports (dict "name" (first .) "port" $port) }}
{{- end }}
{{- end }}
{{- toJson $ports }}
{{- end }}

{{/* The configuration keys as a JSON object: those of a closed cluster, overridden by settings. */}}
{{- define "quorate.settings" -}}
{{- $settings := dict }}
{{- if .Values.closed }}
{{- $settings = dict "quorate.closed" true "quorate.operators" "x509:CN=admin" "quorate.zookeeper.port" -1 "quorate.audit" "writes" }}
{{- end }}
{{- /* Behind a sidecar, all clients have one address. */}}
{{- $_ := set $settings "quorate.zookeeper.max-connections-per-address" 0 }}
{{- range $key, $value := .Values.settings }}
{{- $_ := set $settings $key $value }}
{{- end }}
{{- toJson $settings }}
{{- end }}

{{/* The members' shared secret; empty if an existing Secret cannot be read. A new one is generated once per render. */}}
{{- define "quorate.secret" -}}
{{- $given := .Values.membersSecret }}
{{- if and $given.value (not $given.existing) }}
{{- $given.value }}
{{- else }}
{{- $live := lookup "v1" "Secret" .Release.Namespace (default (include "quorate.fullname" .) $given.existing) }}
{{- if or $live $given.existing }}
{{- dig "data" "members-secret" "" $live | b64dec }}
{{- else }}
{{- get (set $given "generated" (default (randAlphaNum 43) $given.generated)) "generated" }}
{{- end }}
{{- end }}
{{- end }}

{{/* Authorizes the preStop hooks to shut the whole cluster down. Members compute the same value.
     A short secret gets no token, because any reader of the pod spec could guess it from its hash. */}}
{{- define "quorate.stopToken" -}}
{{- $secret := include "quorate.secret" . | trim }}
{{- if ge (len $secret) 16 }}
{{- printf "safe-to-stop:%s" $secret | sha256sum }}
{{- else }}
{{- default "" .Values.membersSecret.stopToken }}
{{- end }}
{{- end }}

{{/* "true" if a pod of this release is ready or was earlier, or if the release is recovered; otherwise empty. */}}
{{- define "quorate.hasFormed" -}}
{{- $name := include "quorate.fullname" . }}
{{- $settings := lookup "v1" "ConfigMap" .Release.Namespace $name }}
{{- $hasFormed := dig "status" "readyReplicas" 0 (lookup "apps/v1" "StatefulSet" .Release.Namespace $name) }}
{{- $hasFormed = or $hasFormed (dig "metadata" "annotations" "quorate.io/formed" "" $settings) }}
{{- $hasFormed = or $hasFormed (and $settings (lookup "v1" "ConfigMap" .Release.Namespace (printf "%s-formed" $name))) }}
{{- if or $hasFormed (include "quorate.recoveryJob" .) }}true{{ end }}
{{- end }}

{{/*
"true" unless the release still has the image that an earlier chart gave it. A sole voter of such an image may reject
quorate.bootstrap=false.
*/}}
{{- define "quorate.protectsSoleVoter" -}}
{{- $name := include "quorate.fullname" . }}
{{- $wasProtected := dig "metadata" "annotations" "quorate.io/protects-sole-voter" "" (lookup "v1" "ConfigMap" .Release.Namespace $name) }}
{{- $liveImage := "" }}
{{- range dig "spec" "template" "spec" "containers" list (lookup "apps/v1" "StatefulSet" .Release.Namespace $name) }}
{{- if eq .name "quorate" }}
{{- $liveImage = .image }}
{{- end }}
{{- end }}
{{- if or $wasProtected (ne $liveImage (include "quorate.image" .)) }}true{{ end }}
{{- end }}

{{- define "quorate.scheme" -}}
{{- ternary "HTTPS" "HTTP" (ne (include "quorate.certificate" .) "") }}
{{- end }}
