{{/* The pod of the CronJob `name`, before its value `podTemplate`. */}}
{{- define "conveyor.oncePod" }}
{{- $name := .name }}
metadata:
  labels: { app: {{ $name }} }
  {{- with .root.Values.podAnnotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  {{- include "conveyor.pod" .root | nindent 2 }}
  restartPolicy: Never
  containers:
    - name: once
      {{- include "conveyor.container" .root | nindent 6 }}
      args: [conveyor, once, /pipelines/pipeline.yaml, --data-dir, /data]
      env:
        {{- include "conveyor.env" (dict "own" (dict "NO_COLOR" "1") "values" .root.Values) | trim | nindent 8 }}
      volumeMounts:
        {{- include "conveyor.mounts" .root | nindent 8 }}
        - { name: pipelines, mountPath: /pipelines }
  volumes:
    {{- include "conveyor.volumes" .root | nindent 4 }}
    - { name: pipelines, configMap: { name: {{ $name }} } }
    - { name: data, persistentVolumeClaim: { claimName: {{ $name }} } }
{{- end }}
