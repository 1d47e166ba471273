# shellcheck shell=sh
# shellcheck disable=SC2086 # a task is split into the arguments of a function
set -u
say() { printf 'bevel-tui: %s\n' "$*"; }
enrol() { # number id profile secret certificate key hosts
  request=$(openssl x509 -x509toreq -in "/keys/$4/$5" -signkey "/keys/$4/$6" 2>/tmp/error |
    sed -n '/-----BEGIN/,/-----END/p')
  [ -n "$request" ] || { say refused "$1" "$(tail -n 1 /tmp/error)"; return; }
  jq -cn --arg r "$request" --arg p "$3" --arg h "$7" \
    '{certificate_request: $r, profile: (if $p == "default" then "" else $p end), hosts: ($h | split(",") | map(select(. != "-")))}' > /tmp/request
  case $2 in *@*) key=user.${2%@*} ;; *) key=node.${2%.*} ;; esac
  password=$(cat "/passwords/$key" 2>/dev/null) || password=$2-pw # that of an open organization
  printf 'user = "%s:%s"\n' "$2" "$password" |
    curl -sS -m 30 --retry 9 --retry-delay 2 --retry-connrefused -K - --cacert /keys/ca/tls.crt \
    --connect-to "$CA_HOST:7054:$CA_SERVICE:7054" -H 'Content-Type: application/json' --data-binary @/tmp/request \
    "https://$CA_HOST:7054/enroll" > /tmp/answer 2>/tmp/error
  certificate=$(jq -r '.result.Cert // empty' /tmp/answer 2>/dev/null)
  if [ -n "$certificate" ]; then say certificate "$1" "$certificate"
  else say refused "$1" "$(jq -c '.errors' /tmp/answer 2>/dev/null)" "$(tail -n 1 /tmp/error)"; fi
}
ask() {
  curl -sS -m 10 --cacert /keys/admin-tls/cacrt --cert /keys/admin-tls/clientcrt --key /keys/admin-tls/clientkey \
    --connect-to "$1:7055:$at:7055" "https://$1:7055/participation/v1/channels$2" 2>/tmp/error
}
node() { # name host port fingerprint channels; connects to $at
  shown=$(openssl s_client -connect "$at:$3" -servername "$2" </dev/null 2>/dev/null |
    openssl x509 -noout -fingerprint -sha256 2>/dev/null | sed 's/.*=//; s/://g' | tr A-F a-f)
  state=well
  [ -n "$shown" ] || state=silent
  [ "$4" = - ] || [ "$shown" = "$4" ] || state=other-certificate
  channels='[]'
  if [ "$5" = channels ]; then
    leads=$(curl -sS -m 10 "http://$at:9443/metrics" 2>/tmp/error |
      sed -n 's/^consensus_etcdraft_is_leader{channel="\([^"]*\)"} 1$/\1/p')
    channels=$(ask "$2" '' | jq -r '(.channels // [])[].name' 2>/dev/null | while read -r name; do ask "$2" "/$name"; done |
      jq -cs --arg l "$leads" 'map({name, consensusRelation, status, height, leads: (.name as $n | $l | split("\n") | any(. == $n))})' 2>/dev/null)
    case "$channels" in
      '' | '[]') state=no-channels ;;
      *) jq -en --argjson c "$channels" 'all($c[]; .status == "active" and .consensusRelation == "consenter")' \
        >/dev/null || state=no-consenter ;;
    esac
  else
    curl -sS -m 10 -o /dev/null "http://$at:9443/healthz" 2>/tmp/error || state=silent
  fi
  [ "$state" = well ]
}
read_metrics() { # fails only if the orderer at $at does not answer
  curl -sS -m 2 "http://$at:9443/metrics" >/tmp/metrics 2>/tmp/error
}
has_leaders() { # whether the orderer has heard from the leader of each channel since its start
  led=$(grep -c '^consensus_etcdraft_leader_changes{.*} [1-9]' /tmp/metrics) &&
    [ "$led" = "$(grep -c '^consensus_etcdraft_is_leader{' /tmp/metrics)" ]
}
await() { # the arguments of node, and perhaps the pod's address
  began=$(date +%s)
  at=${6:-}
  while [ -n "$at" ] && [ "$(date +%s)" -lt $((began + POD_PATIENCE)) ]; do
    if read_metrics; then
      grep -q '^# TYPE ' /tmp/metrics || break # it publishes no metrics, so waiting shows nothing
      has_leaders && node "$@" && return
    fi
    sleep 1
  done
  at=$2
  until node "$@" || [ "$(date +%s)" -ge $((began + PATIENCE)) ]; do sleep 2; done
}
for task in "$@"; do
  kind=${task%% *}; rest=${task#* }
  set -f; IFS=' '
  if [ "$kind" = enrol ]; then enrol $rest; continue; fi
  await $rest
  say node "${rest%% *}" "$state" "${channels:-[]}"
done
say end
