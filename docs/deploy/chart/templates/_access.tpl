{{/* Where the routers get their tokens: folder, secret, own or disabled. "own" is a variable of the values. */}}
{{- define "conveyor.tokens" -}}
{{- if ne .Values.tokens.mode "disabled" }}{{ if (.Values.access).secret }}folder{{ else }}secret{{ end }}
{{- else if contains "CONVEYOR_TOKENS_FILE" (toJson (list .Values.env .Values.podTemplate)) }}own
{{- else }}disabled
{{- end }}
{{- end }}

{{/*
Where the routers get their certificate: folder, secret, generated, own or disabled.

TLS cannot be turned on pod by pod, so only a new release gets it unasked. `helm template` sees no cluster, and
calls each rendering an installation. It cannot keep drawn tokens either, so with the user's tokens,
a release is new only if Helm sees their Secret. Otherwise the values must decide.
*/}}
{{- define "conveyor.tls" -}}
{{- $tls := .Values.tls | default dict }}
{{- $tokens := .Values.tokens }}
{{- if eq ($tls.mode | default "") "disabled" }}disabled
{{- else if (.Values.access).secret }}folder
{{- else if $tls.secret }}secret
{{- else if contains "CONVEYOR_TLS_CERT" (toJson (list .Values.env .Values.podTemplate)) }}own
{{- else if or $tls.mode (lookup "v1" "Secret" .Release.Namespace (include "conveyor.certificatesSecret" .)) }}generated
{{- else if or .Release.IsUpgrade (lookup "apps/v1" "StatefulSet" .Release.Namespace (include "conveyor.name" .)) }}disabled
{{- else if eq $tokens.mode "disabled" }}disabled
{{- else if not $tokens.secret }}generated
{{- else if (lookup "v1" "Secret" .Release.Namespace $tokens.secret) }}generated
{{- else }}
  {{- fail (printf "Helm cannot read the Secret %s, so the chart cannot tell whether the release is new. For a new release, create that Secret before `helm install`, or set tls.secret, or set access.secret in place of tokens.secret. For a release that runs without TLS, set tls.mode: disabled" $tokens.secret) }}
{{- end }}
{{- end }}

{{/* Writes a new authority's certificate, and those of routers and sidecars, into the dictionary `data`. */}}
{{- define "conveyor.setCertificates" }}
{{- $name := include "conveyor.name" .root }}
{{- $clients := print $name "-clients" }}
{{- $namespace := print "." .root.Release.Namespace }}
{{- $hosts := list "conveyor" "localhost" $clients (print $clients $namespace) (print $clients $namespace ".svc") (print "*." $name $namespace ".svc") }}
{{- $loopback := list "127.0.0.1" "::1" }}
{{- /* Routers and clients know these three names. */}}
{{- $authority := genCA "Conveyor authority" 3650 }}
{{- $router := genSignedCert "conveyor" $loopback $hosts 3650 $authority }}
{{- $sidecar := genSignedCert "conveyor-sidecar" $loopback (list "conveyor-sidecar" "localhost") 3650 $authority }}
{{- range $key, $text := dict "ca.crt" $authority.Cert "tls.crt" $router.Cert "tls.key" $router.Key "sidecar.crt" $sidecar.Cert "sidecar.key" $sidecar.Key }}
  {{- $_ := set $.data $key (b64enc $text) }}
{{- end }}
{{- end }}

{{/*
How Prometheus reaches `pods`, which is routers or sidecars. It dials the address of a pod, so it must expect a name of
the certificate. Beside tls.secret, a sidecar's certificate needs that address, because the routers dial it too.
*/}}
{{- define "conveyor.scrapeTls" }}
{{- $root := .root }}
{{- $tls := include "conveyor.tls" $root }}
{{- $isSidecar := eq .pods "sidecars" }}
{{- $given := get ($root.Values.podMonitor.tlsConfig | default dict) .pods | default dict }}
{{- $config := dict "serverName" (ternary "conveyor-sidecar" "conveyor" $isSidecar) }}
{{- if eq $tls "folder" }}
  {{- $_ := set $config "ca" (dict "secret" (dict "name" $root.Values.access.secret "key" "ca.pem")) }}
{{- else if eq $tls "generated" }}
  {{- $_ := set $config "ca" (dict "secret" (dict "name" (include "conveyor.certificatesSecret" $root) "key" "ca.crt")) }}
{{- else if eq $tls "secret" }}
  {{- $config = dict "ca" (dict "secret" (dict "name" $root.Values.tls.secret "key" "ca.crt")) }}
  {{- if not $isSidecar }}
    {{- $_ := set $config "serverName" (printf "%s-clients.%s.svc" (include "conveyor.name" $root) $root.Release.Namespace) }}
  {{- end }}
{{- else if and (eq $tls "own") (not $given) }}
  {{- fail (printf "podMonitor cannot verify a certificate from CONVEYOR_TLS_CERT: set podMonitor.tlsConfig.%s, such as { serverName: NAME, ca: { secret: { name: SECRET, key: ca.crt } } }" .pods) }}
{{- end }}
scheme: {{ ternary "http" "https" (eq $tls "disabled") }}
{{- if ne $tls "disabled" }}
tlsConfig: {{ toJson ($given | default $config) }}
{{- end }}
{{- end }}
