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

{{/*
Writes a new certificate of the routers into the dictionary `data`. `authority` signs it. Browsers see this
certificate, and macOS and iOS refuse one that is valid for more than 825 days.
*/}}
{{- define "conveyor.setRouterCertificate" }}
{{- $name := include "conveyor.name" .root }}
{{- $clients := print $name "-clients" }}
{{- $namespace := print "." .root.Release.Namespace }}
{{- $hosts := list "conveyor" "localhost" $clients (print $clients $namespace) (print $clients $namespace ".svc") (print "*." $name $namespace ".svc") }}
{{- $router := genSignedCert "conveyor" (list "127.0.0.1" "::1") $hosts 820 .authority }}
{{- range $key, $text := dict "ca.crt" .authority.Cert "tls.crt" $router.Cert "tls.key" $router.Key }}
  {{- $_ := set $.data $key (b64enc $text) }}
{{- end }}
{{- end }}

{{/*
Writes a new authority, the certificates of routers, sidecars and services, and the time into the dictionary `data`.

Each certificate of Helm can also call. So a second authority signs that of the services, and no service accepts
it from a caller. Routers and sidecars trust both authorities, which are in `trusted.crt`.
*/}}
{{- define "conveyor.setCertificates" }}
{{- /* Routers and clients know the names in these certificates. */}}
{{- $authority := genCA "Conveyor authority" 3650 }}
{{- include "conveyor.setRouterCertificate" (dict "root" .root "data" .data "authority" $authority) }}
{{- $sidecar := genSignedCert "conveyor-sidecar" (list "127.0.0.1" "::1") (list "conveyor-sidecar" "localhost") 3650 $authority }}
{{- $second := genCA "Conveyor authority" 3650 }}
{{- $service := genSignedCert "conveyor-service" nil (list "conveyor-service") 3650 $second }}
{{- $_ := set .data "trusted.crt" (print $authority.Cert $second.Cert | b64enc) }}
{{- range $key, $text := dict "ca.key" $authority.Key "sidecar.crt" $sidecar.Cert "sidecar.key" $sidecar.Key "service.crt" $service.Cert "service.key" $service.Key "created" (unixEpoch now) }}
  {{- $_ := set $.data $key (b64enc $text) }}
{{- end }}
{{- end }}

{{/*
The Secret with the routers' generated certificate. The first Secret is immutable. So when it is a year old, each
upgrade writes a new certificate into a second one. A stored Secret can lack `created` and `ca.key`, and then stays in use.
*/}}
{{- define "conveyor.routerCertificateSecret" -}}
{{- $first := include "conveyor.certificatesSecret" . }}
{{- $created := get ((lookup "v1" "Secret" .Release.Namespace $first).data | default dict) "created" | b64dec }}
{{- $yearSeconds := mul 365 86400 }}
{{- if and $created (gt (sub (unixEpoch now) $created) $yearSeconds) }}{{ include "conveyor.name" . }}-renewed
{{- else }}{{ $first }}
{{- end }}
{{- end }}

{{/* Not empty if the stored Secret has no certificate for services. It is immutable, and can lack the key to issue one. */}}
{{- define "conveyor.lacksServiceCertificate" -}}
{{- $stored := (lookup "v1" "Secret" .Release.Namespace (include "conveyor.certificatesSecret" .)).data }}
{{- if and $stored (not (hasKey $stored "service.crt")) }}true{{ end }}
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
