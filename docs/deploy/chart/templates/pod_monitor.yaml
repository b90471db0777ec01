{{- if .Values.podMonitor.enabled }}
{{- $name := include "conveyor.name" . }}
{{- $needsToken := eq (get .Values.env "CONVEYOR_METRICS_TOKEN" | default .Values.tokens.mode) "required" }}
{{- $secret := (.Values.access).secret | default (include "conveyor.tokensSecret" .) }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ $name }}
  labels: {{ merge (dict) .Values.podMonitor.labels (dict "app" $name) | toJson }}
spec:
  selector: { matchLabels: { app: {{ $name }} } }
  podMetricsEndpoints:
    - port: http
      relabelings: [{ targetLabel: job, replacement: conveyor }] # the job of alerts.yaml
      {{- include "conveyor.scrapeTls" (dict "root" . "pods" "routers") | trim | nindent 6 }}
      {{- if $needsToken }}
      authorization:
        credentials: { name: {{ quote $secret }}, key: viewer }
      {{- end }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ $name }}-sidecars
  labels: {{ merge (dict) .Values.podMonitor.labels (dict "app" $name) | toJson }}
spec:
  selector: {} # each pod of the namespace with this port
  podMetricsEndpoints:
    - port: sidecar-http
      relabelings: [{ targetLabel: job, replacement: conveyor-sidecars }] # alerts.yaml takes the job "conveyor" for routers
      {{- include "conveyor.scrapeTls" (dict "root" . "pods" "sidecars") | trim | nindent 6 }}
      {{- if $needsToken }}
      authorization:
        credentials: { name: {{ quote $secret }}, key: viewer }
      {{- end }}
{{- end }}
