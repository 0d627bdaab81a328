{{- /*
The upgrade that ends a recovery starts the recovered member before the others. Its volume ties it to a node or a zone, where an empty member
could otherwise take the only place that onePerNode or zones.spread allows.

The member gets this upgrade's pod template, so no rolling update takes it off its node again. Its container starts only once the upgrade has
written the settings, because those of the recovery lack MEMBERS_MAY_START. Other releases do not need that key, which a rollback to an
earlier chart removes.
*/}}
{{- $name := include "quorate.fullname" . }}
{{- $live := lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- $member := int (dig "metadata" "annotations" "quorate.io/recovered-member" 0 $live) }}
{{- if and $member (gt (int .Values.members) 1) (not (include "quorate.recoveryJob" .)) }}
{{- $spec := (include (print .Template.BasePath "/statefulset.yaml") . | fromYaml).spec }}
{{- $_ := set $spec "replicas" 1 }}
{{- $_ := set $spec.ordinals "start" $member }}
{{- $checksum := toJson $spec | sha256sum }}
{{- $replicas := int $live.spec.replicas }}
{{- $isOutdatedAttempt := and (eq $replicas 1) (ne $checksum (dig "metadata" "annotations" "checksum/spec" "" $live)) }}
{{- if or (eq $replicas 0) $isOutdatedAttempt }}
# Replaces the StatefulSet, which runs no member, with one that has only this member. The upgrade then adds the others.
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
    checksum/spec: {{ quote $checksum }}
spec: {{ toJson $spec }}
---
{{- end }}
{{- /* This Job can run only beside the member's pod, so it ends once that has a node. */}}
{{- $pod := dict "matchLabels" (dict "statefulset.kubernetes.io/pod-name" (printf "%s-%d" $name $member)) }}
{{- $beside := list (dict "topologyKey" "kubernetes.io/hostname" "labelSelector" $pod) }}
{{- $affinity := dict "podAffinity" (dict "requiredDuringSchedulingIgnoredDuringExecution" $beside) }}
{{ include "quorate.hookJob" (dict "root" . "name" "recovery-placed" "events" "pre-upgrade" "args" (list "--version") "affinity" $affinity) }}
{{- end }}
