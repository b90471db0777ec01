{{/* The pod of a router, before the value `podTemplate`. */}}
{{- define "conveyor.routerPod" }}
{{- $name := include "conveyor.name" . }}
{{- $pipelines := include "conveyor.pipelinesConfigMap" . }}
{{- $hasTokens := eq (include "conveyor.tokens" .) "secret" }}
{{- $tls := include "conveyor.tls" . }}
{{- $hasTlsSecret := has $tls (list "secret" "generated") }}
{{- $scheme := ternary "HTTP" "HTTPS" (eq $tls "disabled") }}
{{- $env := dict }}
{{- include "conveyor.setVariables" (dict "root" . "env" $env) }}
metadata:
  labels: { app: {{ $name }} }
  {{- with .Values.podAnnotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  {{- include "conveyor.pod" . | nindent 2 }}
  # The stop delay, the drain, and time to hand dead letters over.
  terminationGracePeriodSeconds: {{ add .Values.stopDelaySeconds .Values.drainSeconds 25 }}
  topologySpreadConstraints: # one router a machine, if there are enough
    - maxSkew: 1
      topologyKey: kubernetes.io/hostname
      whenUnsatisfiable: ScheduleAnyway
      labelSelector: { matchLabels: { app: {{ $name }} } }
  containers:
    - name: router
      {{- include "conveyor.container" . | nindent 6 }}
      {{- with .Values.grants.dirs }}
      # The command of the image, with further folders to write to.
      args: [run, --allow-env, --allow-net, --allow-read, "--allow-run=deno,pg_dump", --allow-sys, {{ print "--allow-write=/data,/tmp," (join "," .) | quote }}, server.ts]
      {{- end }}
      env:
        - name: POD_NAME
          valueFrom: { fieldRef: { fieldPath: metadata.name } }
        {{- include "conveyor.env" (dict "own" $env "values" .Values) | trim | nindent 8 }}
        {{- if $hasTokens }}
        - name: CONVEYOR_BEARER_TOKEN # for the command `conveyor` in the pod
          valueFrom: { secretKeyRef: { name: {{ include "conveyor.tokensSecret" . | quote }}, key: operator } }
        {{- end }}
      ports:
        - { name: grpc, containerPort: 50051 }
        - { name: raft, containerPort: 50052 }
        - { name: http, containerPort: 9464 }
        {{- range $key, $port := .Values.ports }}
        - { name: {{ quote $key }}, containerPort: {{ $port }} }
        {{- end }}
      # At its start a router first verifies all of its files, for up to ten minutes here.
      startupProbe:
        httpGet: { path: /healthz, port: http, scheme: {{ $scheme }} }
        periodSeconds: 2
        failureThreshold: 300
      livenessProbe:
        httpGet: { path: /healthz, port: http, scheme: {{ $scheme }} }
        timeoutSeconds: 5
        failureThreshold: 6
      readinessProbe:
        httpGet: { path: /readyz, port: http, scheme: {{ $scheme }} }
        periodSeconds: 2
        timeoutSeconds: 2
      volumeMounts:
        {{- include "conveyor.mounts" . | nindent 8 }}
        {{- if $pipelines }}
        - { name: pipelines, mountPath: /pipelines }
        {{- end }}
        {{- if $hasTokens }}
        - { name: tokens, mountPath: /tokens }
        {{- end }}
        {{- if $hasTlsSecret }}
        - { name: tls, mountPath: /tls }
        {{- end }}
        {{- if (.Values.access).secret }}
        - { name: access, mountPath: /access }
        {{- end }}
  volumes:
    {{- include "conveyor.volumes" . | nindent 4 }}
    {{- with $pipelines }}
    - { name: pipelines, configMap: { name: {{ quote . }} } }
    {{- end }}
    {{- if .Values.tokens.sidecar }}
    - name: tokens
      projected:
        sources:
          - secret:
              name: {{ include "conveyor.sidecarSecret" . | quote }}
              items: [{ key: tokens, path: tokens }]
          - secret:
              name: {{ include "conveyor.tokensSecret" . | quote }}
              items: [{ key: node, path: node }]
        defaultMode: 0440
    {{- else if $hasTokens }}
    - name: tokens
      secret:
        secretName: {{ include "conveyor.tokensSecret" . | quote }}
        items: [{ key: tokens, path: tokens }, { key: node, path: node }]
        defaultMode: 0440
    {{- end }}
    {{- if eq $tls "secret" }}
    - { name: tls, secret: { secretName: {{ quote .Values.tls.secret }}, defaultMode: 0440 } }
    {{- else if eq $tls "generated" }}
    - name: tls
      secret:
        secretName: {{ include "conveyor.routerCertificateSecret" . | quote }}
        defaultMode: 0440
        items: # not the authority's key
          - { key: ca.crt, path: ca.crt }
          - { key: tls.crt, path: tls.crt }
          - { key: tls.key, path: tls.key }
          {{- if not (include "conveyor.lacksServiceCertificate" .) }}
          - { key: trusted.crt, path: trusted.crt }
          {{- end }}
    {{- end }}
    {{- with (.Values.access).secret }}
    - { name: access, secret: { secretName: {{ quote . }}, defaultMode: 0440 } }
    {{- end }}
{{- end }}
