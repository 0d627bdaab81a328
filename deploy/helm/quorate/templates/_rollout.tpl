{{/*
Rejects an upgrade whose rolling update could cost the quorum. Without the MaxUnavailableStatefulSet feature gate, Kubernetes replaces pods
from the highest ordinal down, and ignores a lower one that is not ready. Like quorate.checkScaling, this reads the live release.
*/}}
{{- define "quorate.checkRollout" -}}
{{- $name := include "quorate.fullname" . }}
{{- $replicas := int (dig "spec" "replicas" 0 (lookup "apps/v1" "StatefulSet" .Release.Namespace $name)) }}
{{- $ready := 0 }}
{{- $ignored := 0 }}
{{- range $id := untilStep $replicas 0 -1 }}
{{- if include "quorate.ready" (dict "root" $ "id" $id) }}
{{- $ready = add1 $ready }}
{{- else if $ready }}
{{- $ignored = $id }}
{{- end }}
{{- end }}
{{- if and $ignored (eq $ready (add1 (div $replicas 2))) (not .Values.upgradeWhileDegraded) }}
{{- fail (printf "pod %s-%d is not ready, so restarting another one would cost the quorum. Repair it first. If this upgrade is the repair, set upgradeWhileDegraded=true and delete that pod right afterwards" $name $ignored) }}
{{- end }}
{{- end }}
