{{/* The chart's pod `own`, which is YAML text, with the user's podTemplate `given`. */}}
{{- define "conveyor.mergedPod" }}
{{- if .given }}
  {{- $pod := fromYaml .own }}
  {{- $app := $pod.metadata.labels.app }}
  {{- include "conveyor.merge" (dict "own" $pod "given" (deepCopy .given)) }}
  {{- $found := (($pod.metadata).labels).app | toJson }}
  {{- if ne $found (toJson $app) }}
    {{- fail (printf "podTemplate.metadata.labels.app must stay %q, because Services select pods by it, found %s" $app $found) }}
  {{- end }}
  {{- toYaml $pod }}
{{- else }}
  {{- trim .own }}
{{- end }}
{{- end }}

{{/*
Writes the map `given` into the map `own`. Helm's own merge would replace the list of containers.
  own     { a: 1, env: [{ name: A, value: x }], args: [p] }
  given   { a: null, env: [{ name: B, value: z }], args: [q] }
  result  { env: [{ name: A, value: x }, { name: B, value: z }], args: [q] }
*/}}
{{- define "conveyor.merge" }}
{{- $itemKeys := dict "containers" "name" "env" "name" "volumes" "name" "volumeMounts" "mountPath" "ports" "containerPort" }}
{{- range $field, $given := .given }}
  {{- $own := get $.own $field }}
  {{- $key := get $itemKeys $field }}
  {{- if kindIs "invalid" $given }}
    {{- $_ := unset $.own $field }}
  {{- else if and (kindIs "map" $own) (kindIs "map" $given) }}
    {{- include "conveyor.merge" (dict "own" $own "given" $given) }}
  {{- else if and $key (kindIs "slice" $own) (kindIs "slice" $given) }}
    {{- range $item := $given }}
      {{- if not (and (kindIs "map" $item) (hasKey $item $key)) }}
        {{- fail (printf "Each item of %s in podTemplate must have %q, found %s" $field $key (toJson $item)) }}
      {{- end }}
      {{- $same := dict }}
      {{- range $own }}
        {{- if eq (toJson (get . $key)) (toJson (get $item $key)) }}{{ $same = . }}{{ end }}
      {{- end }}
      {{- if not $same }}{{ $own = append $own $same }}{{ end }}
      {{- include "conveyor.merge" (dict "own" $same "given" $item) }}
    {{- end }}
    {{- $_ := set $.own $field $own }}
  {{- else }}
    {{- $_ := set $.own $field $given }}
  {{- end }}
{{- end }}
{{- end }}
