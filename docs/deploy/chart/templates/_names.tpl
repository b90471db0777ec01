{{/* The name of the StatefulSet and of its headless Service. All other names begin with it. */}}
{{- define "conveyor.name" -}}
{{- $suffix := ternary "" "-conveyor" (contains "conveyor" .Release.Name) -}}
{{ .Values.fullnameOverride | default (print .Release.Name $suffix) }}
{{- end }}

{{/* What follows the name of a pod in its address. */}}
{{- define "conveyor.domain" -}}
{{ include "conveyor.name" . }}{{ if not .Values.shortNames }}.{{ .Release.Namespace }}.svc{{ end }}
{{- end }}

{{- define "conveyor.tokensSecret" -}}
{{ .Values.tokens.secret | default (print (include "conveyor.name" .) "-tokens") }}
{{- end }}

{{- define "conveyor.sidecarSecret" -}}
{{ include "conveyor.name" . }}-sidecar
{{- end }}

{{- define "conveyor.certificatesSecret" -}}
{{ include "conveyor.name" . }}-certificates
{{- end }}

{{/* Empty if the routers serve no files. */}}
{{- define "conveyor.pipelinesConfigMap" -}}
{{ if .Values.pipelines }}{{ include "conveyor.name" . }}-pipelines{{ else }}{{ .Values.pipelinesConfigMap }}{{ end }}
{{- end }}
