{{- /*
The ConfigMap NAME-formed records that the cluster has formed. Every member reads it when it starts, so members that have all lost their
volumes do not form an empty cluster. A hook creates it once a member is ready, and later upgrades keep it as an ordinary resource.

A tool that only renders the chart may apply a hook's ConfigMap at once, which would prevent the cluster from forming. Lookups return
nothing there, so it gets no hook.
*/}}
{{- $name := include "quorate.fullname" . }}
{{- $owner := dig "metadata" "uid" "" (lookup "v1" "ConfigMap" .Release.Namespace $name) }}
{{- $hasFormed := include "quorate.hasFormed" . }}
{{- $isRenderedOnly := empty (lookup "v1" "ConfigMap" .Release.Namespace "") }}
{{- $isSetByUser := hasKey .Values.settings "quorate.bootstrap" }}
{{- if and $hasFormed $owner }}
# Survives a rollback. Kubernetes deletes it with its owner, when the release is uninstalled.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-formed
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
  annotations:
    helm.sh/resource-policy: keep
  ownerReferences:
    - {apiVersion: v1, kind: ConfigMap, name: {{ $name }}, uid: {{ quote $owner }}}
data:
  QUORATE_BOOTSTRAP: "false"
{{- else if not (or $hasFormed $isSetByUser $isRenderedOnly) }}
{{- $scheme := lower (include "quorate.scheme" .) }}
{{- $servers := regexReplaceAll "\\d+@([^:]+):9641" (include "quorate.members" .) (printf "%s://${1}:8080" $scheme) }}
{{- $wait := list "cluster" "--wait=1h" (printf "--server=%s" $servers) }}
{{ include "quorate.hookJob" (dict "root" . "name" "await-ready" "events" "post-install,post-upgrade" "args" $wait "trustsMembers" true) }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-formed
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: post-install,post-upgrade
    helm.sh/hook-weight: "1"
    helm.sh/resource-policy: keep
    # These let the next upgrade adopt it.
    meta.helm.sh/release-name: {{ .Release.Name | quote }}
    meta.helm.sh/release-namespace: {{ .Release.Namespace | quote }}
data:
  QUORATE_BOOTSTRAP: "false"
{{- end }}
{{- if not $isRenderedOnly }}
---
# Deletes the ConfigMap of a hook, which has no owner, by replacing it with one that Helm deletes at once.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-formed
  annotations:
    helm.sh/hook: pre-install,post-delete
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
{{- end }}
