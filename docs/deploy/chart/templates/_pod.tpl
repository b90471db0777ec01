{{/* What the pods of routers and of `once` have in common. */}}

{{- define "conveyor.pod" -}}
automountServiceAccountToken: false
enableServiceLinks: false
securityContext:
  runAsNonRoot: true
  {{- if not .Values.openshift }}
  runAsUser: 1993 # "deno" in the image
  runAsGroup: 1993
  fsGroup: 1993
  {{- end }}
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }
{{- range $key, $value := pick .Values "affinity" "imagePullSecrets" "nodeSelector" "serviceAccountName" "tolerations" }}
{{- if $value }}
{{ $key }}: {{ toJson $value }}
{{- end }}
{{- end }}
{{- end }}

{{- define "conveyor.container" -}}
image: {{ quote .Values.image }}
resources:
  {{- toYaml .Values.resources | nindent 2 }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }
{{- end }}

{{/* `own` has the chart's variables. The values can replace them. */}}
{{- define "conveyor.env" }}
{{- if not (hasKey (.values.env | default dict) "CONVEYOR_MEMORY_LIMIT_BYTES") }}
- name: CONVEYOR_MEMORY_LIMIT_BYTES
  valueFrom: { resourceFieldRef: { resource: limits.memory } }
{{- end }}
{{- range $name, $value := mergeOverwrite .own .values.env }}
{{- if not (hasKey ($.values.secrets.env | default dict) $name) }}
- name: {{ quote $name }}
  value: {{ quote $value }}
{{- end }}
{{- end }}
{{- range $name, $key := .values.secrets.env }}
- name: {{ quote $name }}
  valueFrom: { secretKeyRef: {{ toJson $key }} }
{{- end }}
{{- end }}

{{- define "conveyor.mounts" -}}
- { name: data, mountPath: /data }
- { name: tmp, mountPath: /tmp }
{{- range $at, $secret := .Values.secrets.files }}
- { name: secret-{{ $at }}, mountPath: /secrets/{{ $secret }} }
{{- end }}
{{- range .Values.volumeMounts }}
- {{ toJson . }}
{{- end }}
{{- end }}

{{- define "conveyor.volumes" -}}
- { name: tmp, emptyDir: { medium: Memory, sizeLimit: 16Mi } }
{{- range $at, $secret := .Values.secrets.files }}
- { name: secret-{{ $at }}, secret: { secretName: {{ quote $secret }} } }
{{- end }}
{{- range .Values.volumes }}
- {{ toJson . }}
{{- end }}
{{- end }}

{{- define "conveyor.claim" -}}
accessModes: [ReadWriteOnce]
resources: { requests: { storage: {{ .size }} } }
{{- with .class }}
storageClassName: {{ quote . }}
{{- end }}
{{- end }}
