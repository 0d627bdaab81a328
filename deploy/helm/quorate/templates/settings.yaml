{{- $name := include "quorate.fullname" . }}
{{- $settings := include "quorate.settings" . | fromJson }}
{{- $hasFormed := include "quorate.hasFormed" . }}
# Each configuration key becomes an environment variable, in upper case and with _ for dots and hyphens.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
  annotations:
    quorate.io/protects-sole-voter: {{ include "quorate.protectsSoleVoter" . | quote }}
    {{- if $hasFormed }}
    quorate.io/formed: "true" # for upgrades while no pod is ready
    {{- end }}
data:
  {{- if not (include "quorate.recoveryJob" .) }}
  MEMBERS_MAY_START: "true"
  {{- end }}
  {{- range $key, $value := $settings }}
  {{- if kindIs "slice" $value }}
  {{- $value = join "," $value }}
  {{- else if not (kindIs "string" $value) }}
  {{- $value = toJson $value }}{{/* toString would write 1000000 as 1e+06 */}}
  {{- end }}
  {{ $key | upper | replace "." "_" | replace "-" "_" }}: {{ $value | quote }}
  {{- end }}
{{- if not .Values.membersSecret.existing }}
---
# The shared secret for peer authentication. It is immutable, because a change would partition the members.
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
immutable: true
data:
  members-secret: {{ include "quorate.secret" . | b64enc }}
{{- end }}
