{{/*
Applies global.podPolicy to the output of a template. The argument is a list of the chart's context and that output.
Objects that the policy does not change keep their text. change_manifest in pod_policy.py must give the same result.
*/}}
{{- define "bevel-tui.podPolicy" }}
{{- $policy := (first .).Values.global | default dict | dig "podPolicy" dict }}
{{- range $text := regexSplit "(?m)^---.*$" (last .) -1 }}
  {{- $object := fromYaml $text | default dict }}
  {{- with $object.Error }}{{ fail . }}{{ end }}
  {{- $before := toJson $object }}
  {{- if has $object.kind (list "StatefulSet" "Deployment" "DaemonSet" "Job") }}
    {{- $pod := $object.spec.template.spec }}
    {{- range $container := concat ($pod.initContainers | default list) $pod.containers }}
      {{- with dig "variables" $container.name list $policy }}
        {{- $variables := . }}
        {{- $names := list }}
        {{- range $variables }}{{ $names = append $names .name }}{{ end }}
        {{- range $container.env }}
          {{- if not (has .name $names) }}{{ $variables = append $variables . }}{{ end }}
        {{- end }}
        {{- $_ := set $container "env" $variables }}
      {{- end }}
    {{- end }}
    {{- if not (or (eq $object.kind "Job") $policy.keepsToken) }}
      {{- $_ := set $pod "automountServiceAccountToken" false }}
      {{- $isMounted := false }}
      {{- range $container := $pod.initContainers }}
        {{- if has $container.name (dig "token" "initContainers" list $policy) }}
          {{- $_ := set $container "volumeMounts" (append ($container.volumeMounts | default list) $policy.token.mount) }}
          {{- $isMounted = true }}
        {{- end }}
      {{- end }}
      {{- if $isMounted }}
        {{- $_ := set $pod "volumes" (append ($pod.volumes | default list) $policy.token.volume) }}
      {{- end }}
    {{- end }}
    {{- $isApplied := false }}
    {{- range $rule := $policy.rules }}
      {{- if and (not $isApplied) (eq $rule.job (eq $object.kind "Job")) (hasPrefix ($rule.prefix | default "") $object.metadata.name) }}
        {{- $_ := include "bevel-tui.podRule" (list $object (deepCopy $rule) ($policy.keptImage | default "")) }}
        {{- $isApplied = true }}
      {{- end }}
    {{- end }}
  {{- end }}
---
{{ if eq $before (toJson $object) }}{{ $text }}{{ else }}{{ toYaml $object }}{{ end }}
{{- end }}
{{- end }}

{{/* Changes a workload. The argument is a list of the workload, a rule, and the repository that no mirror has. */}}
{{- define "bevel-tui.podRule" }}
{{- $workload := index . 0 }}
{{- $rule := index . 1 }}
{{- $keptImage := index . 2 }}
{{- $pod := $workload.spec.template.spec }}
{{- $metadata := $workload.spec.template.metadata | default dict }}
{{- $databases := list "couchdb" "mysql-db" "database" "mongodb" }}
{{- $main := "" }}
{{- range $pod.containers }}
  {{- if not (or $main (has .name $databases) (has .name (list "cli" "init-networkmap"))) }}{{ $main = .name }}{{ end }}
{{- end }}
{{- if $rule.labels }}
  {{- range $owner := list $workload.metadata $metadata }}
    {{- $labels := deepCopy $rule.labels }}
    {{- range $key, $value := $owner.labels }}{{ $_ := set $labels $key $value }}{{ end }}
    {{- $_ := set $owner "labels" $labels }}
  {{- end }}
{{- end }}
{{- range $key, $value := $rule.annotations }}
  {{- $_ := set $metadata "annotations" (set ($metadata.annotations | default dict) $key $value) }}
{{- end }}
{{- if and $rule.node $main }}
  {{- range $key, $value := $rule.node.labels }}
    {{- $_ := set $metadata "labels" (set ($metadata.labels | default dict) $key $value) }}
  {{- end }}
  {{- range $key, $value := $rule.node.spec }}{{ $_ := set $pod $key $value }}{{ end }}
{{- end }}
{{- if $metadata }}{{ $_ := set $workload.spec.template "metadata" $metadata }}{{ end }}
{{- range $key, $value := $rule.spec }}{{ $_ := set $pod $key $value }}{{ end }}
{{- if and $rule.replicas (eq $workload.kind "Deployment") }}{{ $_ := set $workload.spec "replicas" (int $rule.replicas) }}{{ end }}
{{- if $rule.pullSecret }}
  {{- $secrets := list (dict "name" $rule.pullSecret) }}
  {{- range $pod.imagePullSecrets }}
    {{- if and .name (ne (toString .name) $rule.pullSecret) }}{{ $secrets = append $secrets . }}{{ end }}
  {{- end }}
  {{- $_ := set $pod "imagePullSecrets" $secrets }}
{{- end }}
{{- $isRestricted := hasKey $rule "security" }}
{{- range $pod.volumes }}{{ if hasKey . "hostPath" }}{{ $isRestricted = false }}{{ end }}{{ end }}
{{- if $isRestricted }}{{ include "bevel-tui.mergeSecurity" (list $pod $rule.security.pod) }}{{ end }}
{{- $sizes := $rule.resources | default dict }}
{{- range $container := concat ($pod.initContainers | default list) $pod.containers }}
  {{- if hasKey $rule "images" }}
    {{- $_ := set $container "image" (include "bevel-tui.chooseImage" (list $container.image $rule.images $keptImage)) }}
  {{- end }}
  {{- if $isRestricted }}{{ include "bevel-tui.mergeSecurity" (list $container $rule.security.container) }}{{ end }}
  {{- $requests := ($container.resources | default dict).requests | default dict }}
  {{- $limits := ($container.resources | default dict).limits | default dict }}
  {{- if and $sizes.default (not (and $requests.cpu $requests.memory $limits.cpu $limits.memory)) }}
    {{- $_ := set $container "resources" (deepCopy $sizes.default) }}
  {{- end }}
  {{- $purpose := ternary "main" (ternary "database" "sidecar" (has $container.name $databases)) (eq $container.name $main) }}
  {{- with $stated := get $sizes $purpose }}
    {{- $resources := dict }}
    {{- range $bound := list "requests" "limits" }}
      {{- $amounts := get ($container.resources | default dict) $bound | default dict }}
      {{- range values $stated }}{{ range keys . }}{{ $_ := unset $amounts . }}{{ end }}{{ end }}
      {{- $_ := set $resources $bound (merge $amounts (get $stated $bound | default dict)) }}
    {{- end }}
    {{- $_ := set $container "resources" $resources }}
  {{- end }}
{{- end }}
{{- end }}

{{/* Replaces the user in a security context. The argument is a list of a pod's spec or a container, and the new fields. */}}
{{- define "bevel-tui.mergeSecurity" }}
{{- $context := omit ((first .).securityContext | default dict) "runAsUser" "runAsGroup" "runAsNonRoot" "fsGroup" "privileged" }}
{{- range $key, $value := last . }}{{ $_ := set $context $key $value }}{{ end }}
{{- $_ := set (first .) "securityContext" $context }}
{{- end }}

{{/* Prints the image for a container. The argument is a list of its chart's image, a rule's images, and the repository that no mirror has. */}}
{{- define "bevel-tui.chooseImage" }}
{{- $image := index . 0 }}
{{- $images := index . 1 }}
{{- if not (regexMatch "^([^/]*[.:][^/]*|localhost)/" $image) }}{{ $image = print "docker.io/" $image }}{{ end }}
{{- $image = regexReplaceAll "^docker[.]io/([^/]+)$" $image "docker.io/library/${1}" }}
{{- $repository := regexReplaceAll "(:[^/@]+)?(@.+)?$" $image "" }}
{{- $version := trimPrefix $repository $image | default ":latest" }}
{{- $replacements := $images.replacements | default dict }}
{{- $replacement := get $replacements (print $repository $version) | default (get $replacements $repository) }}
{{- $isKept := eq $repository (index . 2) }}
{{- range $images.kept }}{{ if hasPrefix . (print $repository "/") }}{{ $isKept = true }}{{ end }}{{ end }}
{{- if $replacement }}
  {{- $replacement }}{{ if not (regexMatch "[:@][^/]+$" $replacement) }}{{ $version }}{{ end }}
{{- else if and $images.mirror (not $isKept) }}
  {{- $images.mirror }}/{{ replace ":" "-" $repository | lower }}{{ $version }}
{{- else }}
  {{- $repository }}{{ $version }}
{{- end }}
{{- end }}
