{{- if .Values.podMonitor.enabled }}
{{- $name := include "conveyor.name" . }}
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
      {{- if eq (get .Values.env "CONVEYOR_METRICS_TOKEN") "required" }}
      authorization:
        credentials: { name: {{ include "conveyor.tokensSecret" . | quote }}, key: viewer }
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
      {{- if eq (get .Values.env "CONVEYOR_METRICS_TOKEN") "required" }}
      authorization:
        credentials: { name: {{ include "conveyor.tokensSecret" . | quote }}, key: viewer }
      {{- end }}
{{- end }}
