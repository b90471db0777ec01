{{- if and (ne .Values.tokens.mode "disabled") (not .Values.tokens.secret) }}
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
# `helm template` cannot read the cluster, and draws new tokens each time. The Secret is immutable,
# so Kubernetes refuses them, and no client is locked out. If you apply rendered files, set tokens.secret.
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  labels: { app: {{ include "conveyor.name" . }} }
  annotations: { helm.sh/resource-policy: keep } # as the volumes are kept
immutable: true
data:
  {{- toYaml $data | nindent 2 }}
{{- end }}
