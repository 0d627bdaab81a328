{{- if .Values.serviceMonitor.enabled }}
{{- $name := include "quorate.fullname" . }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ $name }}
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
    {{- with .Values.serviceMonitor.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  selector:
    matchLabels:
      {{- include "quorate.selector" . | nindent 6 }}
      app.kubernetes.io/component: members
  endpoints:
    - port: {{ lower (include "quorate.scheme" .) }}
      path: /actuator/prometheus
      interval: {{ .Values.serviceMonitor.interval }}
      honorLabels: true # or a target's label "team" would replace that of the teams' metrics
      relabelings: # the alerts in docs/dashboard count the leaders of each job
        - action: replace
          targetLabel: job
          replacement: {{ default (printf "quorate/%s/%s" .Release.Namespace $name) .Values.serviceMonitor.job | quote }}
      {{- with include "quorate.certificate" . }}
      scheme: https
      tlsConfig:
        serverName: {{ $name }}
        {{- with include "quorate.trusted" $ | fromJson }}
        ca: { {{- .kind }}: {name: {{ quote .name }}, key: {{ quote .key }}}}
        {{- else }}
        ca: {secret: {name: {{ . }}, key: ca.crt}}
        {{- end }}
      {{- end }}
{{- end }}
