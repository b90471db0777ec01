{{- $name := include "conveyor.name" . }}
{{- $pipelines := include "conveyor.pipelinesConfigMap" . }}
{{- /* The number that `kubectl scale` or the autoscaler has set. `helm template` sees none. */}}
{{- $running := dig "spec" "replicas" nil (lookup "apps/v1" "StatefulSet" .Release.Namespace $name) }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: { app: {{ $name }} }
spec:
  serviceName: {{ $name }}
  {{- if eq (toString .Values.replicas) "0" }}
  replicas: 0
  {{- else if or $running (not .Values.autoscaler.enabled) }}
  replicas: {{ .Values.replicas | default (max $running .Values.founders) }}
  {{- end }}
  ordinals: { start: 1 }
  # By default the second pod starts once the first is ready, but the founders need each other for
  # that. Updates still go pod by pod.
  podManagementPolicy: Parallel
  selector: { matchLabels: { app: {{ $name }} } }
  template:
    {{- include "conveyor.mergedPod" (dict "own" (include "conveyor.routerPod" .) "given" .Values.podTemplate) | nindent 4 }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        {{- include "conveyor.claim" (dict "size" .Values.storage "class" .Values.storageClass) | nindent 8 }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
spec:
  maxUnavailable: 1 # the founders need their majority
  selector: { matchLabels: { app: {{ $name }} } }
{{- if .Values.pipelines }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $pipelines }}
  labels: { app: {{ $name }} }
data: {{ toJson .Values.pipelines }}
{{- end }}
