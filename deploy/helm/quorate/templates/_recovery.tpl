{{/*
The name of the recovery Job; empty unless a recovery is requested. A Job is immutable, so other values give it another name.

A Job does this rather than an init container, which would restore the old backup again whenever member 1 loses its volume.
*/}}
{{- define "quorate.recoveryJob" -}}
{{- $recovery := default dict .Values.recovery }}
{{- if or $recovery.restoreFrom $recovery.survivor }}
{{- $inputs := list .Chart.Version (omit .Values "membersSecret") | toJson }}
{{- printf "%s-recovery-%s" (include "quorate.fullname" .) (sha256sum $inputs | trunc 8) }}
{{- end }}
{{- end }}

{{/* The ID of the member whose volume the recovery Job prepares. */}}
{{- define "quorate.recoveredMember" -}}
{{- int (default 1 .Values.recovery.survivor) }}
{{- end }}

{{/*
"true" if the live release is in a recovery or has had one; otherwise empty. Only then do the pods need the key MEMBERS_MAY_START: a rollback
to an earlier chart removes it, and a container that needs it could not restart. They keep needing it, because dropping it would cause a
rolling update.
*/}}
{{- define "quorate.wasRecovered" -}}
{{- $live := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "quorate.fullname" .) }}
{{- $wasRecovered := dig "metadata" "annotations" "quorate.io/recovered-member" "" $live }}
{{- range dig "spec" "template" "spec" "containers" list $live }}
{{- range .env }}
{{- $wasRecovered = or $wasRecovered (eq .name "MEMBERS_MAY_START") }}
{{- end }}
{{- end }}
{{- if $wasRecovered }}true{{ end }}
{{- end }}

{{/* Rejects a recovery that would stop a working cluster, and a start of the members that could form an empty one. */}}
{{- define "quorate.checkRecovery" -}}
{{- $recovery := default dict .Values.recovery }}
{{- $live := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "quorate.fullname" .) }}
{{- if include "quorate.recoveryJob" . }}
{{- if and $recovery.restoreFrom $recovery.survivor }}
{{- fail "recovery.restoreFrom and recovery.survivor are mutually exclusive: set only one" }}
{{- end }}
{{- if gt (int $recovery.survivor) (int .Values.members) }}
{{- fail (printf "recovery.survivor must be a member ID from 1 to %d" (int .Values.members)) }}
{{- end }}
{{- if and (gt (int .Values.members) 1) (ne (toString (index .Values.settings "quorate.bootstrap")) "false") }}
{{- fail "after a failed recovery, the members would form an empty cluster: add \"quorate.bootstrap\": false to settings, and keep it" }}
{{- end }}
{{- if dig "status" "readyReplicas" 0 $live }}
{{- fail "a recovery stops all members, but some are ready. If you do want to replace this cluster, run helm uninstall first, which keeps the volumes" }}
{{- end }}
{{- else }}
{{- with dig "metadata" "annotations" "quorate.io/recovery-job" "" $live }}
{{- $job := lookup "batch/v1" "Job" $.Release.Namespace . }}
{{- if and $job (not (dig "status" "succeeded" 0 $job)) }}
{{- fail (printf "the recovery has not succeeded: see kubectl logs job/%s. To start the members on their volumes as they are, delete that Job first" .) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
