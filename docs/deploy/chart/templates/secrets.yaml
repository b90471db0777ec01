{{- /* Helm renders this file before the routers, and a wrong value explains more than the errors below. */}}
{{- include "conveyor.check" . }}
{{- $app := include "conveyor.name" . }}
{{- $certificates := dict }}
{{- $serviceToken := "" }}
{{- if eq (include "conveyor.tls" .) "generated" }}
{{- $name := include "conveyor.certificatesSecret" . }}
{{- $certificates = (lookup "v1" "Secret" .Release.Namespace $name).data | default dict }}
{{- if not $certificates }}
  {{- include "conveyor.setCertificates" (dict "root" . "data" $certificates) }}
{{- end }}
---
# It has the keys of the authority and of the routers, so no application may mount it.
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  labels: { app: {{ $app }} }
  annotations: { helm.sh/resource-policy: keep }
immutable: true
data:
  {{- toYaml $certificates | nindent 2 }}
{{- $mounted := include "conveyor.routerCertificateSecret" . }}
{{- if ne $mounted $name }}
{{- $renewed := dict }}
{{- $authority := buildCustomCert (get $certificates "ca.crt") (get $certificates "ca.key") }}
{{- include "conveyor.setRouterCertificate" (dict "root" . "data" $renewed "authority" $authority) }}
{{- $renewed = merge $renewed (pick $certificates "trusted.crt") }}
---
# The routers' current certificate and key.
apiVersion: v1
kind: Secret
metadata:
  name: {{ $mounted }}
  labels: { app: {{ $app }} }
  annotations: { helm.sh/resource-policy: keep } # pods still need it during a rollback
data:
  {{- toYaml $renewed | nindent 2 }}
{{- end }}
{{- end }}
{{- if and (eq (include "conveyor.tokens" .) "secret") (not .Values.tokens.secret) }}
{{- $name := include "conveyor.tokensSecret" . }}
{{- $data := (lookup "v1" "Secret" .Release.Namespace $name).data }}
{{- if not $data }}
  {{- $data = dict }}
  {{- $file := "" }}
  {{- range list "node" "operator" "service" "source" "viewer" }}
    {{- $token := print "conveyor_" (randAlphaNum 43) }}
    {{- $_ := set $data . (b64enc $token) }}
    {{- $file = printf "%s%s sha256:%s %s\n" $file . (sha256sum $token) . }}
  {{- end }}
  {{- $_ := set $data "tokens" (b64enc $file) }}
{{- end }}
{{- $serviceToken = $data.service }}
---
# `helm template` cannot read the cluster, and draws new tokens each time. The Secret is immutable,
# so Kubernetes refuses them, and no client is locked out. If you apply rendered files, set access.secret.
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  labels: { app: {{ $app }} }
  annotations: { helm.sh/resource-policy: keep } # as the volumes are kept
immutable: true
data:
  {{- toYaml $data | nindent 2 }}
{{- if .Values.tokens.sidecar }}
{{- $sidecarName := include "conveyor.sidecarSecret" . }}
{{- $lines := b64dec $data.tokens | trim }}
{{- $sidecarData := (lookup "v1" "Secret" .Release.Namespace $sidecarName).data }}
{{- if not $sidecarData }}
  {{- $token := print "conveyor_" (randAlphaNum 43) }}
  {{- $file := printf "%s\nsidecar sha256:%s sidecar\n" $lines (sha256sum $token) }}
  {{- $sidecarData = dict "sidecar" (b64enc $token) "tokens" (b64enc $file) }}
{{- else if ne $lines (regexReplaceAll "\nsidecar .*\n$" (b64dec $sidecarData.tokens) "") }}
  {{- fail (printf "The Secret %s has other tokens than %s. Delete %s, upgrade again, and restart all routers and sidecars" $sidecarName $name $sidecarName) }}
{{- end }}
---
# The Secret above cannot gain a line. So this Secret has a copy of the tokens file, with the line of the
# role sidecar.
apiVersion: v1
kind: Secret
metadata:
  name: {{ $sidecarName }}
  labels: { app: {{ $app }} }
  annotations: { helm.sh/resource-policy: keep }
immutable: true
data:
  {{- toYaml $sidecarData | nindent 2 }}
---
# The access folder of a sidecar. It has no other token and no other key, so applications can mount it.
apiVersion: v1
kind: Secret
metadata:
  name: {{ $app }}-sidecar-access
  labels: { app: {{ $app }} }
data:
  token: {{ $sidecarData.sidecar }}
  tokens: {{ $sidecarData.tokens }}
  {{- with $certificates }}
  ca.pem: {{ get . "trusted.crt" | default (get . "ca.crt") }}
  cert.pem: {{ get . "sidecar.crt" }}
  key.pem: {{ get . "sidecar.key" }}
  {{- end }}
---
# The access folder of a program that pushes records.
apiVersion: v1
kind: Secret
metadata:
  name: {{ $app }}-source-access
  labels: { app: {{ $app }} }
data:
  token: {{ $data.source }}
  {{- with $certificates }}
  ca.pem: {{ get . "ca.crt" }}
  {{- end }}
{{- end }}
{{- end }}
{{- if hasKey $certificates "service.crt" }}
---
# The access folder of a service.
apiVersion: v1
kind: Secret
metadata:
  name: {{ $app }}-service-access
  labels: { app: {{ $app }} }
data:
  {{- with $serviceToken }}
  token: {{ . }}
  {{- end }}
  ca.pem: {{ get $certificates "ca.crt" }}
  cert.pem: {{ get $certificates "service.crt" }}
  key.pem: {{ get $certificates "service.key" }}
{{- end }}
