# shellcheck shell=bash
# Lets an organization's nodes connect to the announced nodes and vote on them, until the validators are those of the preset.
#   SOURCES       [{variable, hosts}]: the variable with an announcement, and the host of each of its nodes in the preset
#   KNOWN         the ConfigMap that remembers the nodes, so that those of an organization that has left can be removed
#   URLS          the organization's nodes
#   LIST_METHOD   the method that returns the validators
#   VOTE_METHOD   the method for a vote; empty if the nodes are only connected
# A validator that was announced early may not have the ledger. It is a candidate until it is voted in.
set -uo pipefail

# how many blocks a candidate may be behind, because its head is only as recent as its last handshake
TOLERATED_BLOCKS=10
# Besu dials a peer at most every 30 s [besu: RlpxAgent.java], and a pass takes at least 2 s.
PASSES_BEFORE_RECONNECT=16
MOST_PASSES_PER_RECONNECT=128
# by "URL ADDRESS": the connected candidates that a node has seen at its head, and how often it has seen one behind
declare -A synced=() lagging_passes=()

call() {
  curl -sf -m 30 -H 'Content-Type: application/json' --data-binary @- "$1"
}

query() { # URL, method, parameters as JSON; prints the result
  printf '{"jsonrpc":"2.0","id":1,"method":"%s","params":[%s]}' "$2" "${3-}" | call "$1" | jq -nc 'input.result | values' 2>/dev/null
}

# The preset decides which nodes are wanted. Another operator's announcement only supplies their keys.
list_nodes() {
  kubectl get configmap "$KNOWN" --ignore-not-found -o json | jq -sc --argjson sources "$SOURCES" '
    (.[0].data["nodes.json"] // "[]" | fromjson) as $known
    | [$sources[] | .hosts as $hosts | $ENV[.variable] | fromjson | unique_by(.name)[]
       | select(.address | test("^0x[0-9a-f]{40}$")) | {name, address, enode, isEarly, host: $hosts[.name]}] as $announced
    | [$announced[] | .host as $host | select($host and (.enode // "" | test("^enode://[0-9a-f]{128}@\($host):[0-9]+[?]discport=0$")))
       | {name, address, enode, isEarly, isWanted: true}] as $wanted
    | ([$sources[].hosts | keys[]] - ($wanted | map(.name))) as $missing
    | if $missing != [] then error("no organization has announced \($missing | join(", "))") else . end
    | $wanted + ($known + ($announced | map({name, address})) | map(.isWanted = false))
    | unique_by(.address)'
}

read_validators() {
  for url in $URLS; do
    query "$url" "$LIST_METHOD" '"latest"' | grep . && return
  done | grep -m 1 '^\[' || echo null
}

# A node that leaves stays a peer for as long as it is a validator. While no node answers, no change counts as made.
mark_pending() {
  jq -c --argjson validators "$1" --arg votes "$VOTE_METHOD" 'map(.address as $address
    | .isPending = (if .isWanted and $votes == "" then false else $validators == null or any($validators[]; . == $address) != .isWanted end))' <<<"$nodes"
}

# The replacement has the version that was read, so Kubernetes refuses it if a hook has changed the list meanwhile.
store_nodes() {
  kubectl get configmap besu-peers -o json | jq --argjson nodes "$1" '
    def key: split("@")[0];
    ($nodes | map(select(.enode))) as $listed
    | .data["static-nodes.json"] |= (fromjson | map(select(key | IN($listed[].enode | key) | not))
      + [$listed[] | select(.isWanted or .isPending).enode] | unique | tojson)' | kubectl replace --validate=false -f - >/dev/null &&
    kubectl create configmap "$KNOWN" --from-literal=nodes.json="$(jq -c 'map(select(.isWanted or .isPending) | {name, address, enode})' <<<"$1")" \
      --dry-run=client -o json | kubectl apply --validate=false -f - >/dev/null
}

# Only a validator's vote counts, and only a node that has the ledger can tell whether another one has.
can_judge() { # URL, nodes
  local enode
  enode=$(query "$1" net_enode | jq -r .)
  jq -e --arg key "${enode%%@*}@" 'any(.isWanted != .isPending and (.enode // "" | startswith($key)))' <<<"$2" >/dev/null &&
    [ "$(query "$1" eth_syncing)" = false ]
}

is_near_head() { # URL, block hash
  local numbers
  numbers=$({ query "$1" eth_getBlockByHash "\"$2\",false" | jq -r .number && query "$1" eth_blockNumber | jq -r .; } | paste -sd ' ' -)
  [[ $numbers =~ ^(0x[0-9a-f]+)\ (0x[0-9a-f]+)$ ]] && ((BASH_REMATCH[1] > 0 && BASH_REMATCH[1] + TOLERATED_BLOCKS >= BASH_REMATCH[2]))
}

# The pauses double, so that a long download is rarely interrupted.
is_reconnect_due() { # passes
  (($1 >= PASSES_BEFORE_RECONNECT && (($1 & ($1 - 1)) == 0 || $1 % MOST_PASSES_PER_RECONNECT == 0)))
}

# A peer does not announce a block to the node that sent it, so only a new handshake may show that it has caught up
# [besu: BlockBroadcaster.java, ChainState.java]. The next pass adds a removed peer again.
check_candidates() { # URL, nodes
  local candidates peers address enode head pair
  candidates=$(jq -r '.[] | select(.isEarly and .isPending) | "\(.address) \(.enode)"' <<<"$2")
  [ -n "$candidates" ] && can_judge "$1" "$2" && peers=$(query "$1" admin_peers) || return 0
  while read -r address enode; do
    pair="$1 $address"
    head=$(jq -r --arg id "0x${enode:8:128}" 'first(.[] | select(.id == $id)).protocols.eth.head' <<<"$peers")
    if [ -z "$head" ]; then
      synced[$pair]=""
    elif [ -n "${synced[$pair]-}" ] || is_near_head "$1" "$head"; then
      synced[$pair]=yes
    else
      lagging_passes[$pair]=$((${lagging_passes[$pair]-0} + 1))
      if is_reconnect_due "${lagging_passes[$pair]}"; then query "$1" admin_removePeer "\"$enode\"" >/dev/null; fi
    fi
  done <<<"$candidates"
}

list_synced() { # URL
  for pair in "${!synced[@]}"; do
    if [ "${pair% *}" = "$1" ] && [ -n "${synced[$pair]}" ]; then echo "${pair#* }"; fi
  done
}

# A node forgets peers and votes when it restarts, so they are sent in every pass. Fails if a node rejects a peer.
# Each announced node gets its own batch, because Besu's socket cannot parse a request of more than 2048 bytes.
instruct_nodes() {
  local status=0
  for url in $URLS; do
    batches=$(jq -c --arg vote "$VOTE_METHOD" --arg synced "$(list_synced "$url")" '.[] | [
        (select(.enode and (.isWanted or (.isPending | not))) | {method: (if .isWanted then "admin_addPeer" else "admin_removePeer" end), params: [.enode]}),
        (select($vote != "" and ((.isEarly and .isPending | not) or (.address | inside($synced)))) | {method: $vote, params: [.address, .isWanted]})]
      | select(. != []) | to_entries | map(.value + {jsonrpc: "2.0", id: .key})' <<<"$1")
    [ -n "$batches" ] || continue
    while read -r batch; do
      response=$(call "$url" <<<"$batch") || break # a node that is down reads the stored peers when it starts
      if [[ $batch == *admin_addPeer* && $response == *'"error"'* ]] &&
        jq -e '[.] | flatten | any(.error and (.id // 0) == 0)' <<<"$response" >/dev/null; then
        echo "$url rejected a peer: $(jq -c . <<<"$response")"
        status=1
      fi
    done <<<"$batches"
  done
  return $status
}

describe_progress() {
  jq -r 'map(select(.isPending)) as $pending
    | if $pending == [] then "The nodes are those of the preset." else
        "Waiting for votes, one in each block: \(length - ($pending | length)) of \(length) nodes are settled. Still to "
        + ($pending | map("\(if .isWanted then "add" else "remove" end) \(.name)") | join(", ")) + "."
        + (if any($pending[]; .isEarly) then " A node gets no votes until it has the ledger." else "" end) end' <<<"$1"
}

nodes=$(list_nodes) || exit 1
stored=""
while true; do
  marked=$(mark_pending "$(read_validators)")
  pending=$(jq -r '.[] | select(.isPending).name' <<<"$marked")
  if [ "$marked" != "$stored" ] && store_nodes "$marked"; then
    stored=$marked
    describe_progress "$marked"
  fi
  instruct_nodes "$marked" && [ -z "$pending" ] && [ -n "$stored" ] && [ "$marked" = "$stored" ] && exit 0
  for url in $URLS; do check_candidates "$url" "$marked"; done
  sleep 2
done
