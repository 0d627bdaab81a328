{{- $name := include "quorate.fullname" . }}
{{- $tls := include "quorate.certificate" . }}
{{- $trusted := include "quorate.trusted" . | fromJson }}
{{- $recoveryJob := include "quorate.recoveryJob" . }}
{{- if and $tls (eq (toString (index .Values.settings "quorate.tls.clients")) "need") }}
{{- fail "quorate.tls.clients=need would reject the Kubernetes probes, which present no client certificate: leave it at want, and restrict access with policies" }}
{{- end }}
{{- if and .Values.closed (not $tls) }}
{{- fail "closed=true needs TLS, because the operator authenticates with a certificate: set tls.issuer.name or tls.existing" }}
{{- end }}
{{- if and .Values.clients (not .Values.tls.issuer.name) }}
{{- fail "clients needs a cert-manager issuer: set tls.issuer.name, or issue the certificates yourself" }}
{{- end }}
{{- if and .Values.archive.bucket .Values.archive.claim }}
{{- fail "archive.bucket and archive.claim are mutually exclusive: set only one" }}
{{- end }}
{{- if and .Values.tls.existing .Values.tls.issuer.name }}
{{- fail "tls.existing and tls.issuer.name are mutually exclusive: set only one" }}
{{- end }}
{{- if hasKey .Values.settings "management.server.port" }}
{{- fail "management.server.port would move the probes and metrics away from port 8080: remove it from settings" }}
{{- end }}
{{- $pathDefaults := dict "server.servlet.contextpath" "" "spring.mvc.servlet.path" "" "management.endpoints.web.basepath" "/actuator" }}
{{- range $key, $value := .Values.settings }}
{{- $known := replace "-" "" $key }}
{{- if and (hasKey $pathDefaults $known) (ne (trimSuffix "/" (toString $value)) (get $pathDefaults $known)) }}
{{- fail (printf "%s would move the paths of the probes: remove it from settings" $key) }}
{{- end }}
{{- end }}
{{- include "quorate.checkRecovery" . }}
{{- include "quorate.checkScaling" . }}
{{- include "quorate.checkRollout" . }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
  {{- with $recoveryJob }}
  annotations:
    quorate.io/recovery-job: {{ . }}
    quorate.io/recovered-member: {{ include "quorate.recoveredMember" $ | quote }}
  {{- end }}
spec:
  serviceName: {{ $name }}-members
  replicas: {{ if $recoveryJob }}0{{ else }}{{ .Values.members }}{{ end }}
  ordinals: {start: 1} # the pod ordinal is the member ID
  podManagementPolicy: Parallel # a quorum must start together
  selector:
    matchLabels:
      {{- include "quorate.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "quorate.labels" . | nindent 8 }}
        {{- with .Values.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      annotations:
        checksum/settings: {{ include "quorate.settings" . | sha256sum }} # a settings change triggers a rolling restart
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      terminationGracePeriodSeconds: 620 # up to 600 s for the preStop hook
      {{- include "quorate.podAccess" . | nindent 6 }}
      {{- if .Values.onePerNode }}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  {{- include "quorate.selector" . | nindent 18 }}
      {{- end }}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: {{ .Values.zones.spread }}
          labelSelector:
            matchLabels:
              {{- include "quorate.selector" . | nindent 14 }}
      {{- with include "quorate.podPlacement" . | trim }}
      {{- . | nindent 6 }}
      {{- end }}
      containers:
        - name: quorate
          image: {{ include "quorate.image" . | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          env:
            - name: QUORATE_ID
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['apps.kubernetes.io/pod-index']
            {{- if include "quorate.wasRecovered" . }}
            - name: MEMBERS_MAY_START # missing during a recovery, so that no member starts with its settings
              valueFrom: {configMapKeyRef: {name: {{ $name }}, key: MEMBERS_MAY_START}}
            {{- end }}
            - {name: QUORATE_LISTEN, value: 0.0.0.0}
            - {name: QUORATE_DATA_DIR, value: /data}
            - name: QUORATE_MEMBERS
              value: {{ include "quorate.members" . | quote }}
            - name: QUORATE_MEMBERS_SECRET
              valueFrom: {secretKeyRef: {name: {{ default $name .Values.membersSecret.existing }}, key: members-secret}}
            - name: QUORATE_ALLOWED_HOSTS
              value: {{ append (include "quorate.names" . | fromJsonArray) (printf "*.svc.%s" .Values.clusterDomain) | join "," | quote }}
            - name: QUORATE_ZONE # empty before Kubernetes 1.35
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['topology.kubernetes.io/zone']
            {{- with .Values.zones.leader }}
            - name: QUORATE_LEADER_ZONES
              value: {{ join "," . | quote }}
            {{- end }}
            {{- if $tls }}
            - {name: QUORATE_TLS_CERTIFICATES, value: /tls/tls.crt}
            - {name: QUORATE_TLS_KEY, value: /tls/tls.key}
            - {name: QUORATE_TLS_TRUSTED, value: {{ if $trusted }}/trusted{{ else }}/tls{{ end }}/ca.crt}
            {{- end }}
            {{- if or .Values.archive.bucket .Values.archive.claim }}
            - name: QUORATE_ARCHIVE_DIRECTORY
              value: {{ default "/archive" .Values.archive.bucket | quote }}
            - name: QUORATE_ARCHIVE_EVERY
              value: {{ .Values.archive.every | quote }}
            - name: QUORATE_ARCHIVE_KEEP
              value: {{ .Values.archive.keep | quote }}
            {{- end }}
            {{- with .Values.javaOptions }}
            - name: JDK_JAVA_OPTIONS
              value: {{ . | quote }}
            {{- end }}
          envFrom: # a later source overrides an earlier one
            {{- if or (gt (int .Values.members) 1) (include "quorate.protectsSoleVoter" .) }}
            - configMapRef: {name: {{ $name }}-formed, optional: true}
            {{- end }}
            - configMapRef: {name: {{ $name }}}
            {{- with .Values.settingsFrom }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          ports:
            - {name: http, containerPort: 8080}
            {{- range include "quorate.ports" . | fromJsonArray }}
            - {name: {{ .name }}, containerPort: {{ .port }}}
            {{- end }}
            - {name: replication, containerPort: 9641}
          lifecycle:
            preStop: # a rolling update may delete this pod although another one is down
              httpGet:
                path: /cluster/safe-to-stop
                port: http
                scheme: {{ include "quorate.scheme" . }}
                {{- with include "quorate.stopToken" . }}
                httpHeaders: [{name: Quorate-Stop-Token, value: {{ quote . }}}]
                {{- end }}
          startupProbe: # succeeds while the member still loads its data; readiness waits for that
            httpGet: {path: /actuator/health/liveness, port: http, scheme: {{ include "quorate.scheme" . }}}
            periodSeconds: 2
            failureThreshold: 300
            terminationGracePeriodSeconds: 20
          readinessProbe:
            httpGet: {path: /actuator/health/readiness, port: http, scheme: {{ include "quorate.scheme" . }}}
            periodSeconds: 3
            timeoutSeconds: 2
          livenessProbe:
            httpGet: {path: /actuator/health/liveness, port: http, scheme: {{ include "quorate.scheme" . }}}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
            terminationGracePeriodSeconds: 20
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true # a member writes to its data directory only
            capabilities: {drop: [ALL]}
          resources:
            {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: tmp, mountPath: /tmp}
            {{- if $tls }}
            - {name: tls, mountPath: /tls, readOnly: true}
            {{- end }}
            {{- if $trusted }}
            - {name: trusted, mountPath: /trusted, readOnly: true}
            {{- end }}
            {{- if .Values.archive.claim }}
            - {name: archive, mountPath: /archive}
            {{- end }}
            {{- with .Values.volumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        - name: tmp # jcmd needs /tmp to attach to a running member
          emptyDir: {medium: Memory, sizeLimit: 16Mi}
        {{- if $tls }}
        - name: tls
          secret: {secretName: {{ $tls }}}
        {{- end }}
        {{- with $trusted }}
        - name: trusted # only the bundle, because a CA's Secret also holds its key
          {{ .kind }}:
            {{ eq .kind "secret" | ternary "secretName" "name" }}: {{ quote .name }}
            items: [{key: {{ quote .key }}, path: ca.crt}]
        {{- end }}
        {{- with .Values.archive.claim }}
        - name: archive
          persistentVolumeClaim: {claimName: {{ . }}}
        {{- end }}
        {{- with .Values.volumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        {{- include "quorate.dataClaim" . | nindent 8 }}
