{{- /*
The upgrade that ends a recovery starts the recovered member before the others. Its volume ties it to a node or a zone, where an empty member
could otherwise take the only place that onePerNode or zones.spread allows.
*/}}
{{- $name := include "quorate.fullname" . }}
{{- $live := lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- $member := int (dig "metadata" "annotations" "quorate.io/recovered-member" 0 $live) }}
{{- if and $member (gt (int .Values.members) 1) (not (include "quorate.recoveryJob" .)) }}
{{- if not $live.spec.replicas }}
# Replaces the StatefulSet, which has no pods, with one that has only this member. The upgrade then adds the others.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-weight: "-1"
    meta.helm.sh/release-name: {{ .Release.Name | quote }}
    meta.helm.sh/release-namespace: {{ .Release.Namespace | quote }}
    quorate.io/recovered-member: {{ quote $member }}
spec: {{ merge (dict "replicas" 1 "ordinals" (dict "start" $member)) $live.spec | toJson }}
---
{{- end }}
{{- /* This Job can run only beside the member's pod, so it ends once that has a node. */}}
{{- $pod := dict "matchLabels" (dict "statefulset.kubernetes.io/pod-name" (printf "%s-%d" $name $member)) }}
{{- $beside := list (dict "topologyKey" "kubernetes.io/hostname" "labelSelector" $pod) }}
{{- $affinity := dict "podAffinity" (dict "requiredDuringSchedulingIgnoredDuringExecution" $beside) }}
{{ include "quorate.hookJob" (dict "root" . "name" "recovery-placed" "events" "pre-upgrade" "args" (list "--version") "affinity" $affinity) }}
{{- end }}
