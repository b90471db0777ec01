{{/* The rules between values, which values.schema.json cannot explain. */}}
{{- define "conveyor.check" }}
{{- $name := include "conveyor.name" . }}
{{- if not (regexMatch "^[a-z][-a-z0-9]{0,51}$" $name) }}
  {{- fail (printf "The release name must begin with a letter, have no dot, and give a name of at most 52 characters, found %q" $name) }}
{{- end }}
{{- with .Values }}
{{- $founders := int .founders }}
{{- range $key, $count := dict "replicas" .replicas "autoscaler.minReplicas" .autoscaler.minReplicas }}
  {{- if and $count (lt (int $count) $founders) }}
    {{- fail (printf "%s must be at least founders (%d), found %d" $key $founders (int $count)) }}
  {{- end }}
{{- end }}
{{- if .autoscaler.enabled }}
  {{- $min := int (.autoscaler.minReplicas | default $founders) }}
  {{- if .replicas }}
    {{- fail "replicas cannot be set with the autoscaler: set autoscaler.minReplicas" }}
  {{- else if lt (int .autoscaler.maxReplicas) $min }}
    {{- fail (printf "autoscaler.maxReplicas must be at least the minimum (%d), found %d" $min (int .autoscaler.maxReplicas)) }}
  {{- else if not (or ((.resources).requests).cpu ((.resources).limits).cpu) }}
    {{- fail "The autoscaler needs resources.requests.cpu" }}
  {{- end }}
{{- end }}
{{- if and .pipelines .pipelinesConfigMap }}
  {{- fail "pipelines and pipelinesConfigMap cannot both be set: the routers serve one folder" }}
{{- end }}
{{- if and .tokens.secret (eq .tokens.mode "disabled") }}
  {{- fail "tokens.secret cannot be set while tokens.mode is disabled" }}
{{- end }}
{{- if and .tokens.sidecar (eq .tokens.mode "disabled") }}
  {{- fail "tokens.sidecar cannot be set while tokens.mode is disabled" }}
{{- end }}
{{- if and .tokens.sidecar .tokens.secret }}
  {{- fail "tokens.sidecar cannot be set with tokens.secret: add a token of the role sidecar to your own tokens file" }}
{{- end }}
{{- if and (.access).secret (or .tokens.secret .tokens.sidecar (.tls).secret) }}
  {{- fail "access.secret cannot be set with tokens.secret, tokens.sidecar or tls.secret: its folder has the tokens and the certificate" }}
{{- end }}
{{- if and (.tls).secret (eq ((.tls).mode | default "") "disabled") }}
  {{- fail "tls.secret cannot be set while tls.mode is disabled" }}
{{- end }}
{{- $taken := dict "grpc" 50051 "raft" 50052 "http" 9464 }}
{{- range $key, $port := .ports }}
  {{- if or (hasKey $taken $key) (has (int $port) (values $taken)) }}
    {{- fail (printf "ports.%s must have a name and a number of its own, found %d beside %s" $key (int $port) (toJson $taken)) }}
  {{- end }}
  {{- $_ := set $taken $key (int $port) }}
{{- end }}
{{- range $job, $_ := .once }}
  {{- if gt (len (print $name "-once-" $job)) 52 }}
    {{- fail (printf "once.%s needs a shorter name: %s-once-%s must have at most 52 characters" $job $name $job) }}
  {{- end }}
{{- end }}
{{- end }}
{{- end }}
