# shellcheck shell=bash
# Replaces the external nodes in the organization's list of static peers, and tells the running nodes.
#   ENODES         the external nodes, as a JSON list
#   MARK           the end of each external node's entry
#   URLS           the organization's nodes
#   SYNC_SECONDS   how long to report the progress of the sync
#   CHAIN          only makes the Job run again for another chain
set -uo pipefail

call() { # URL, method, parameters; prints the result
  jq -nc --arg method "$2" '{jsonrpc: "2.0", id: 1, $method, params: $ARGS.positional}' --args "${@:3}" |
    curl -sf -m 20 -H 'Content-Type: application/json' --data-binary @- "$1" |
    jq -ern 'input | select(has("result")).result | tostring' 2>/dev/null
}

retry() {
  local deadline=$((SECONDS + 120))
  until "$@" >/dev/null; do
    ((SECONDS < deadline)) || { echo "Error: this keeps failing: $*"; exit 1; }
    sleep 2
  done
}

# Kubernetes refuses the replacement if a hook has changed the list meanwhile.
store_nodes() {
  peers=$(kubectl get configmap besu-peers -o json) &&
    removed=$(jq -r '(.data["static-nodes.json"] | fromjson) - (env.ENODES | fromjson) | .[] | select(endswith(env.MARK))' <<<"$peers") &&
    jq '.data["static-nodes.json"] |= (fromjson | map(select(endswith(env.MARK) | not)) + (env.ENODES | fromjson) | unique | tojson)' <<<"$peers" |
    kubectl replace --validate=false -f -
}

# Besu would dial 127.0.0.1 in place of a name that does not resolve.
is_resolvable() {
  local address=${1#*@}
  [[ $address =~ ^(\[|[0-9.]+:) ]] || ! command -v getent >/dev/null || getent ahosts "${address%%:*}" >/dev/null
}

# Fails until the node has the newest block of its peers. eth_syncing is also false for a node without peers.
describe_sync() {
  local name=${1#*besu-node-} height target
  name=${name%%.*}
  height=$(call "$1" eth_blockNumber)
  target=$(call "$1" eth_syncing | jq -r '.highestBlock? // empty')
  [[ $target =~ ^0x[0-9a-f]+$ ]] || target=0
  if ! [[ $height =~ ^0x[0-9a-f]+$ ]]; then
    echo "$name is not responding."
  elif ((target > height)); then
    echo "$name is syncing: block $((height)) of $((target)) ($((100 * height / target))%)."
  elif ((height == 0)) || [ "$(call "$1" net_peerCount)" = 0x0 ]; then
    echo "$name is waiting for a peer that has the chain."
  else
    echo "$name is at block $((height))."
    return 0
  fi
  return 1
}

set -f
retry store_nodes
for enode in $removed; do
  for url in $URLS; do call "$url" admin_removePeer "$enode" >/dev/null; done
done
for enode in $(jq -r '.[]' <<<"$ENODES"); do
  if is_resolvable "$enode"; then
    for url in $URLS; do retry call "$url" admin_addPeer "$enode"; done
  else
    address=${enode#*@}
    echo "Warning: ${address%%:*} does not resolve. Nodes that were already running will dial it after their next restart."
  fi
done
deadline=$((SECONDS + SYNC_SECONDS))
for url in $URLS; do
  while ((SECONDS < deadline)) && ! describe_sync "$url"; do sleep 2; done
done
