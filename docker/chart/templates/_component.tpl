{{/*
Returns a component's values as JSON, combined with the top-level values and the defaults.
Arguments: the root, and the component's key.

An upgrade with --reuse-values does not read values.yaml, so each value that an installed release may lack has its default in a template.
*/}}
{{- define "ringwatch.component" -}}
{{- $root := index . 0 -}}
{{- $key := index . 1 -}}
{{- $own := get $root.Values $key -}}
{{- $result := deepCopy $own -}}
{{- $defaults := include "ringwatch.securityDefaults" . | fromYaml -}}
{{- $shared := $root.Values -}}
{{- /* Agents run on every node, and in a namespace with other Secrets. */ -}}
{{- if eq $key "agent" }}
  {{- $shared = pick $shared "podLabels" "podAnnotations" "podSecurityContext" "securityContext" }}
{{- end }}
{{- range $field := list "podLabels" "podAnnotations" "podSecurityContext" "securityContext" "nodeSelector" "affinity" "dnsConfig" }}
  {{- $merged := dict }}
  {{- range $layer := list $defaults $shared $own }}
    {{- range $name, $value := get $layer $field | default dict }}
      {{- if kindIs "invalid" $value }}
        {{- $_ := unset $merged $name }}
      {{- else }}
        {{- $_ := set $merged $name $value }}
      {{- end }}
    {{- end }}
  {{- end }}
  {{- $_ := set $result $field $merged }}
{{- end }}
{{- range $field := list "tolerations" "hostAliases" "extraEnv" "envFrom" "extraVolumes" "extraVolumeMounts" }}
  {{- $_ := set $result $field (concat (get $shared $field | default list) (get $own $field | default list)) }}
{{- end }}
{{- if has $key (list "broker" "gateway" "configSync") }}
  {{- include "ringwatch.splitEnv" (list $result (pick $root.Values "consul" "redis" "configRedis")) }}
{{- else if eq $key "backup" }}
  {{- include "ringwatch.splitEnv" (list $result $own.s3) }}
{{- end }}
{{- if include "ringwatch.omitsIds" $root }}
  {{- range $field := list "podSecurityContext" "securityContext" }}
    {{- $_ := set $result $field (omit (get $result $field) "runAsUser" "runAsGroup" "fsGroup") }}
  {{- end }}
{{- end }}
{{- if has $key (list "broker" "gateway") }}
  {{- $_ := set $result "drainSeconds" (dig "drainSeconds" 5 $own) }}
{{- end }}
{{- $_ := set $result "serviceAccount" (include "ringwatch.serviceAccount" . | fromJson) }}
{{- toJson $result }}
{{- end }}

{{/*
Moves the user's variables that some values refer to as $(NAME), directly or through another variable, to `earlyEnv`.
Kubernetes expands only earlier variables. The others stay last, where they can refer to those of the chart.
Arguments: the component, which is changed, and the values.
*/}}
{{- define "ringwatch.splitEnv" -}}
{{- $component := index . 0 -}}
{{- $references := toJson (index . 1) -}}
{{- $variables := list -}}
{{- range $name, $value := $component.env }}
  {{- $variables = append $variables (dict "name" $name "value" (ternary "" (toString $value) (kindIs "invalid" $value))) }}
{{- end }}
{{- $early := list -}}
{{- range concat $variables $component.extraEnv | reverse }}
  {{- if contains (printf "$(%s)" .name) $references }}
    {{- $early = prepend $early . }}
    {{- $references = print $references .value }}
    {{- $_ := unset ($component.env | default dict) .name }}
    {{- $_ := set $component "extraEnv" (without $component.extraEnv .) }}
  {{- end }}
{{- end }}
{{- $_ := set $component "earlyEnv" $early }}
{{- end }}

{{- define "ringwatch.securityDefaults" -}}
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 1000
  runAsGroup: 1000
  fsGroup: 1000
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }
{{- end }}

{{/* The global values that apply, as JSON. They are opt-in, so that a parent chart changes nothing unasked. */}}
{{- define "ringwatch.global" -}}
{{ and .Values.useGlobal .Values.global | default dict | toJson }}
{{- end }}

{{/* Not empty if the platform assigns the user and group ids. */}}
{{- define "ringwatch.omitsIds" -}}
{{- $mode := (((include "ringwatch.global" . | fromJson).compatibility).openshift).adaptSecurityContext | toString -}}
{{- $isOpenShift := .Capabilities.APIVersions.Has "security.openshift.io/v1" -}}
{{- if or (eq $mode "force") (and (eq $mode "auto") $isOpenShift) }}true{{ end -}}
{{- end }}

{{/* Returns a component's service account as JSON. It has no name if it is the namespace's default. Arguments: as above. */}}
{{- define "ringwatch.serviceAccount" -}}
{{- $root := index . 0 -}}
{{- $key := index . 1 -}}
{{- $prefix := include "ringwatch.fullname" $root -}}
{{- $account := (get $root.Values $key).serviceAccount | default dict | deepCopy -}}
{{- $path := printf "%s.serviceAccount" $key -}}
{{- $name := printf "%s-%s" $prefix (kebabcase $key) -}}
{{- if eq $key "scraper" }}
  {{- range $field := list "create" "automount" }}
    {{- $_ := set $account $field (dig $field true $account) }}
  {{- end }}
  {{- if not (or $account.create $account.name) }}
    {{- fail "cannot run the scraper without its own service account: set scraper.serviceAccount.name" }}
  {{- end }}
{{- else if and (not $account) (ne $key "agent") }}
  {{- $account = $root.Values.serviceAccount | default dict | deepCopy }}
  {{- $path = "serviceAccount" }}
  {{- $name = $prefix }}
{{- end }}
{{- if $account.create }}
  {{- $_ := set $account "name" ($account.name | default $name) }}
{{- else if or $account.annotations $account.labels }}
  {{- fail (printf "cannot annotate or label a service account that the chart does not create: set %s.create" $path) }}
{{- end }}
{{- toJson $account }}
{{- end }}
