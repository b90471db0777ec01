{{/* Writes the routers' variables into the dictionary `env`. */}}
{{- define "conveyor.setVariables" }}
{{- $env := .env }}
{{- $values := .root.Values }}
{{- $name := include "conveyor.name" .root }}
{{- $domain := include "conveyor.domain" .root }}

{{- $founders := list }}
{{- range until (int $values.founders) }}
  {{- $founders = append $founders (printf "%s-%d.%s:50052" $name (add1 .) $domain) }}
{{- end }}
{{- $_ := set $env "CONVEYOR_FOUNDERS" (join "," $founders) }}
{{- $_ := set $env "CONVEYOR_ADVERTISE_ADDR" (printf "$(POD_NAME).%s:50052" $domain) }}
{{- $_ := set $env "CONVEYOR_STOP_DELAY_MS" (mul $values.stopDelaySeconds 1000) }}
{{- $_ := set $env "CONVEYOR_DRAIN_TIMEOUT_MS" (mul $values.drainSeconds 1000) }}
{{- $_ := set $env "CONVEYOR_REQUIRE_STAGES" "true" }}
{{- $_ := set $env "CONVEYOR_LOG_FORMAT" "json" }}

{{- /* Also without files, because the last pipeline can be removed too. */}}
{{- $_ := set $env "CONVEYOR_DISABLE_REMOVED" "true" }}
{{- if include "conveyor.pipelinesConfigMap" .root }}
  {{- $_ := set $env "CONVEYOR_PIPELINES" "/pipelines" }}
  {{- $_ := set $env "CONVEYOR_WATCH" "true" }}
{{- end }}

{{- $hosts := $values.grants.hosts | default list }}
{{- range $values.ports }}
  {{- $hosts = concat $hosts (list (printf "0.0.0.0:%d" (int .)) (printf "[::]:%d" (int .))) }}
{{- end }}
{{- $dirs := concat ($values.grants.dirs | default list) (ternary list (list "/secrets") (empty $values.secrets.files)) }}
{{- $names := concat ($values.grants.env | default list) (keys ($values.secrets.env | default dict) | sortAlpha) }}
{{- range $variable, $list := dict "CONVEYOR_CONNECTOR_HOSTS" $hosts "CONVEYOR_CONNECTOR_DIRS" $dirs "CONVEYOR_CONNECTOR_ENV" $names }}
  {{- if $list }}{{ $_ := set $env $variable (join "," $list) }}{{ end }}
{{- end }}

{{- $tokens := include "conveyor.tokens" .root }}
{{- $tls := include "conveyor.tls" .root }}
{{- if ($values.access).secret }}
  {{- $_ := set $env "CONVEYOR_ACCESS_DIR" "/access" }}
{{- end }}
{{- if ne $tokens "own" }}
  {{- $_ := set $env "CONVEYOR_TOKENS" $values.tokens.mode }}
{{- end }}
{{- if eq $tokens "secret" }}
  {{- $_ := set $env "CONVEYOR_TOKENS_FILE" "/tokens/tokens" }}
  {{- $_ := set $env "CONVEYOR_NODE_TOKEN_FILE" "/tokens/node" }}
{{- end }}

{{- /* CONVEYOR_ROUTER and CONVEYOR_TLS_SERVER_NAME are for the command `conveyor` in the pod. */}}
{{- if eq $tls "disabled" }}
  {{- $_ := set $env "CONVEYOR_TLS" "disabled" }}
  {{- $_ := set $env "CONVEYOR_ROUTER" "http://127.0.0.1:50051" }}
{{- else if has $tls (list "secret" "generated") }}
  {{- $_ := set $env "CONVEYOR_TLS_CERT" "/tls/tls.crt" }}
  {{- $_ := set $env "CONVEYOR_TLS_KEY" "/tls/tls.key" }}
  {{- $_ := set $env "CONVEYOR_TLS_CA" "/tls/ca.crt" }}
  {{- $_ := set $env "CONVEYOR_ROUTER" "https://127.0.0.1:50051" }}
{{- end }}
{{- if and (eq $tls "generated") (include "conveyor.lacksServiceCertificate" .root) }}
  {{- $_ := set $env "CONVEYOR_UNENCRYPTED_SERVICES" "allowed" }}
{{- else if eq $tls "generated" }}
  {{- $_ := set $env "CONVEYOR_TLS_CA" "/tls/trusted.crt" }}
{{- end }}
{{- if eq $tls "secret" }}
  {{- $_ := set $env "CONVEYOR_TLS_SERVER_NAME" (print "$(POD_NAME)." $domain) }}
{{- end }}
{{- end }}
