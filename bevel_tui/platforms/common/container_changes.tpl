{{/*
Applies global.containerChanges and global.readOnlyContainers to the output of a template. The argument is a list of the chart's context and that output.
change_manifest in container_changes.py must give the same result.
*/}}
{{- define "bevel-tui.containerChanges" }}
{{- $changes := (first .).Values.global | default dict | dig "containerChanges" dict }}
{{- $readOnlyNames := (first .).Values.global | default dict | dig "readOnlyContainers" list }}
{{- range $text := regexSplit "(?m)^---.*$" (last .) -1 }}
  {{- $object := fromYaml $text | default dict }}
  {{- with $object.Error }}{{ fail . }}{{ end }}
  {{- $isWorkload := has $object.kind (list "StatefulSet" "Deployment" "Job") }}
  {{- if $isWorkload }}
    {{- $pod := $object.spec.template.spec }}
    {{- $copyContainers := list }}
    {{- $volumeNames := list }}
    {{- $mountedNames := list }}
    {{- range $listName := list "initContainers" "containers" }}
      {{- $keptContainers := list }}
      {{- range $container := get $pod $listName | default list }}
        {{- $ownChanges := list (get $changes (regexReplaceAll ":[^/]*$" $container.image "")) (get $changes $container.name) | compact | uniq }}
        {{- $isRemoved := false }}
        {{- range $ownChanges }}{{ $isRemoved = or $isRemoved .isRemoved }}{{ end }}
        {{- if not $isRemoved }}
          {{- range $change := $ownChanges }}
            {{- range $key, $value := pick $change "image" "readinessProbe" "livenessProbe" "startupProbe" "lifecycle" }}{{ $_ := set $container $key $value }}{{ end }}
            {{- if and $change.needsBash (eq (first ($container.command | default (list ""))) "sh") }}
              {{- $_ := set $container "command" (prepend (rest $container.command) "bash") }}
            {{- end }}
            {{- with $change.env }}
              {{- $names := list }}
              {{- range . }}{{ $names = append $names .name }}{{ end }}
              {{- $keptVariables := list }}
              {{- range $container.env }}
                {{- if not (has .name $names) }}{{ $keptVariables = append $keptVariables . }}{{ end }}
              {{- end }}
              {{- $_ := set $container "env" (concat $keptVariables .) }}
            {{- end }}
            {{- if or $change.removedMounts $change.addedMounts }}
              {{- $keptMounts := list }}
              {{- range $container.volumeMounts }}
                {{- if not (has .name ($change.removedMounts | default list)) }}{{ $keptMounts = append $keptMounts . }}{{ end }}
              {{- end }}
              {{- $_ := set $container "volumeMounts" (concat $keptMounts ($change.addedMounts | default list) | default list) }}
            {{- end }}
            {{- $mounts := $change.mounts | default list }}
            {{- if and $change.writesToWorkingFolder $container.workingDir }}
              {{- $mounts = append $mounts (dict "name" "working-folder" "mountPath" $container.workingDir) }}
            {{- else if $change.writesToWorkingFolder }}
              {{- $_ := set $container "workingDir" "/tmp" }}
            {{- end }}
            {{- with $mounts }}{{ $_ := set $container "volumeMounts" (concat . ($container.volumeMounts | default list)) }}{{ end }}
            {{- range $mounts }}{{ $volumeNames = append $volumeNames .name }}{{ end }}
            {{- with $change.initContainer }}{{ $copyContainers = append $copyContainers . }}{{ end }}
          {{- end }}
          {{- range $container.volumeMounts }}{{ $mountedNames = append $mountedNames .name }}{{ end }}
          {{- $keptContainers = append $keptContainers $container }}
        {{- end }}
      {{- end }}
      {{- if get $pod $listName }}{{ $_ := set $pod $listName $keptContainers }}{{ end }}
    {{- end }}
    {{- with $copyContainers }}
      {{- $_ := set $pod "initContainers" (prepend ($pod.initContainers | default list) (deepCopy (first .))) }}
    {{- end }}
    {{- range $container := concat ($pod.initContainers | default list) $pod.containers }}
      {{- if and (has $container.name $readOnlyNames) (ne $object.kind "Job") }}
        {{- $name := regexReplaceAll "-+$" (print "tmp-" $container.name | trunc 63) "" }}
        {{- $_ := set $container "securityContext" (set ($container.securityContext | default dict) "readOnlyRootFilesystem" true) }}
        {{- $_ := set $container "volumeMounts" (prepend ($container.volumeMounts | default list) (dict "name" $name "mountPath" "/tmp")) }}
        {{- $volumeNames = append $volumeNames $name }}
      {{- end }}
    {{- end }}
    {{- range uniq $volumeNames }}
      {{- $_ := set $pod "volumes" (append ($pod.volumes | default list) (dict "name" . "emptyDir" dict)) }}
    {{- end }}
    {{- with $object.spec.volumeClaimTemplates }}
      {{- $claims := list }}
      {{- range . }}{{ if has .metadata.name $mountedNames }}{{ $claims = append $claims . }}{{ end }}{{ end }}
      {{- $_ := set $object.spec "volumeClaimTemplates" $claims }}
    {{- end }}
  {{- end }}
---
{{ if $isWorkload }}{{ toYaml $object }}{{ else }}{{ $text }}{{ end }}
{{- end }}
{{- end }}
