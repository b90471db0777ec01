{{- range $key, $job := .Values.once }}
{{- $name := print (include "conveyor.name" $) "-once-" $key }}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ $name }}
  labels: { app: {{ $name }} }
spec:
  schedule: {{ quote $job.schedule }}
  {{- with $job.timeZone }}
  timeZone: {{ quote . }}
  {{- end }}
  concurrencyPolicy: Forbid # the directory is for one process at a time
  jobTemplate:
    spec:
      backoffLimit: 3
      # After these exit codes a second try does not help: dead letters, or something needs a repair.
      podFailurePolicy:
        rules:
          - action: FailJob
            onExitCodes: { operator: In, values: [1, 64, 77, 78] }
      template:
        {{- $pod := include "conveyor.oncePod" (dict "root" $ "name" $name) }}
        {{- include "conveyor.mergedPod" (dict "own" $pod "given" $job.podTemplate) | nindent 8 }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  labels: { app: {{ $name }} }
data: {{ toJson $job.files }}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ $name }}
  labels: { app: {{ $name }} }
  annotations: { helm.sh/resource-policy: keep } # it has the cursors and the dead letters
spec:
  {{- include "conveyor.claim" (dict "size" ($job.storage | default "1Gi") "class" $.Values.storageClass) | nindent 2 }}
{{- end }}
