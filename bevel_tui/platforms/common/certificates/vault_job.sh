# shellcheck shell=sh
set -u
say() { printf 'bevel-tui: %s\n' "$*"; }
errors() { jq -r '(.errors // [])[0] // "no answer" | gsub("\\s+"; " ")' "$1" 2>/dev/null; }
cat >/tmp/change.jq <<'END'
# values may be PEM or base64 of PEM, in several lines that end with a written \n
def line: split("\n") | join("") | split("\\n") | join("");
def plain: try (line | @base64d) catch "";
def swapped: reduce $pairs[0][] as $pair (.; split($pair[0] | @base64d) | join($pair[1]));
def replaced:
  # no map_values: with jq 1.6 it ends in the "catch"
  reduce to_entries[] as $one ({}; .[$one.key] = ($one.value | if type != "string" then . else
    plain as $text | ($text | swapped) as $new | if $new != $text then ($new | @base64) else swapped end end)) |
  [.[] | strings | ., plain] as $texts |
  if all($pairs[0][]; .[1] as $new | any($texts[]; contains($new))) then .
  else error("it holds another certificate than the Secret") end;
def set: . + ($pairs[0] | map({(.[0]): .[1]}) | add);
if (.data | type) != "object" or .data.data == null then error("it cannot be read") else . end |
{options: {cas: .data.metadata.version}, data: (.data.data | if $kind == "set" then set else replaced end)}
END
jq -R --arg role "$VAULT_APP_ROLE" '{role: $role, jwt: .}' "$TOKEN_FILE" |
  curl -sS -m 20 --data-binary @- "$VAULT_ADDR/v1/auth/$KUBERNETES_AUTH_PATH/login" >/tmp/login 2>/tmp/error
jq -er '.auth.client_token // empty | "header = \"X-Vault-Token: \(.)\""' /tmp/login >/tmp/token 2>/dev/null || {
  say refused login "$(errors /tmp/login)" "$(tail -n 1 /tmp/error)"; say end; exit
}
for task in "$@"; do
  set -f; IFS=' '; set -- $task # kind path, then pairs: key or old certificate, and the new certificate
  kind=$1 path=$2; shift 2; echo '[]' >/tmp/pairs
  while [ $# -ge 2 ]; do
    # a private key is no argument, so its value names a file
    file=$(jq -nr --arg value "$2" '$value | @base64d | select(startswith("file:"))[5:]')
    jq -Rs --arg key "$1" --arg value "$2" --slurpfile pairs /tmp/pairs \
      '$pairs[0] + [[$key, (if . == "" then $value | @base64d else . end)]]' <"${file:-/dev/null}" >/tmp/more || exit
    mv /tmp/more /tmp/pairs
    shift 2
  done
  url="$VAULT_ADDR/v1/$VAULT_SECRET_ENGINE/$VAULT_SECRET_PREFIX/$path"
  curl -sS -m 20 -K /tmp/token "$url" >/tmp/found 2>/tmp/error
  if ! jq --arg kind "$kind" --slurpfile pairs /tmp/pairs -f /tmp/change.jq /tmp/found >/tmp/entry 2>/tmp/error ||
    [ ! -s /tmp/entry ]; then
    say refused "$path" "$(sed -n 's/^jq: error ([^)]*): //p' /tmp/error | tail -n 1)" "$(errors /tmp/found)"; continue; fi
  curl -sS -m 20 -K /tmp/token -H 'Content-Type: application/json' --data-binary @/tmp/entry "$url" >/tmp/answer 2>/tmp/error
  if jq -e .data.version /tmp/answer >/dev/null 2>&1; then say written "$path"
  else say refused "$path" "it cannot be written: $(errors /tmp/answer)"; fi
done
say end
