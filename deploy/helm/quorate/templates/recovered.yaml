{{- /*
The upgrade that ends a recovery starts the recovered member before the others. Its volume ties it to a node or a zone, where an empty member
could otherwise take the only place that onePerNode or zones.spread allows.
*/}}
{{- $name := include "quorate.fullname" . }}
{{- $live := lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- $member := int (dig "metadata" "annotations" "quorate.io/recovered-member" 0 $live) }}
{{- if and $member (gt (int .Values.members) 1) (not (include "quorate.recoveryJob" .)) }}
{{- $podName := printf "%s-%d" $name $member }}
{{- $hasNode := dig "spec" "nodeName" "" (lookup "v1" "Pod" .Release.Namespace $podName) }}
{{- if and (le (int $live.spec.replicas) 1) (not $hasNode) }}
{{- /* The member must start with this upgrade's values: those of the recovery may name the archive of another cluster. */}}
{{- $spec := (include (print .Template.BasePath "/statefulset.yaml") . | fromYaml).spec }}
{{- $_ := set $spec "replicas" 1 }}
{{- $_ := set $spec.ordinals "start" $member }}
{{- /* It may still read the earlier settings. If they differ, the upgrade restarts it. */}}
{{- $_ := set $spec.template.metadata.annotations "checksum/settings" (index $live.spec.template.metadata.annotations "checksum/settings") }}
# Replaces the StatefulSet, which runs no pod, with one that has only this member. The upgrade then adds the others.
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
spec: {{ toJson $spec }}
---
{{- end }}
{{- /* This Job can run only beside the member's pod, so it ends once that has a node. */}}
{{- $pod := dict "matchLabels" (dict "statefulset.kubernetes.io/pod-name" $podName) }}
{{- $beside := list (dict "topologyKey" "kubernetes.io/hostname" "labelSelector" $pod) }}
{{- $affinity := dict "podAffinity" (dict "requiredDuringSchedulingIgnoredDuringExecution" $beside) }}
{{ include "quorate.hookJob" (dict "root" . "name" "recovery-placed" "events" "pre-upgrade" "args" (list "--version") "affinity" $affinity) }}
{{- end }}
