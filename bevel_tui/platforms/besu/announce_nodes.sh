# shellcheck shell=bash
# Writes the addresses and enodes of an organization's nodes into the ConfigMap $ANNOUNCEMENT.
#   NODES         [{name, host, addressMap, isWanted}]; a node that is not wanted may be gone
#   SET_NAME      an entry that tells this announcement from earlier ones
#   SYNCED_URLS   nodes that must have the ledger first, because a validator without it counts as failed
#   IS_EARLY      if set, nothing waits for the ledger, and the announcement tells the voters to check for it instead
set -uo pipefail

describe_nodes() {
  kubectl get configmaps -o json | jq -ec --argjson nodes "$NODES" '
    (.items | map({(.metadata.name): .data}) | add) as $maps
    | ($maps["besu-peers"]["static-nodes.json"] | fromjson) as $peers
    | [$nodes[] | .host as $host | . + {address: $maps[.addressMap].address, enode: ($peers | map(select(contains("@\($host):")))[0])}]
    | select(all(.address and .enode or (.isWanted | not)))
    | map(select(.address) | {name, address: ("0x" + (.address | ascii_downcase | ltrimstr("0x"))[:40]), enode})'
}

has_ledger() {
  curl -sf -m 10 -H 'Content-Type: application/json' "$1" \
    -d '[{"jsonrpc":"2.0","id":1,"method":"eth_blockNumber","params":[]},{"jsonrpc":"2.0","id":2,"method":"eth_syncing","params":[]}]' |
    jq -en 'input | sort_by(.id) | (.[0].result // "0x0") != "0x0" and .[1].result == false' >/dev/null 2>&1
}

echo "Waiting for the keys of the nodes."
until nodes=$(describe_nodes); do sleep 2; done
if [ -n "${IS_EARLY-}" ]; then
  nodes=$(jq -c 'map(.isEarly = true)' <<<"$nodes") || exit 1
else
  for url in $SYNCED_URLS; do
    echo "Waiting until $url has the ledger. It must reach the p2p ports of the founder's nodes."
    until has_ledger "$url"; do sleep 1; done
  done
fi
kubectl create configmap "$ANNOUNCEMENT" --from-literal=nodes.json="$nodes" --from-literal="$SET_NAME"=yes --dry-run=client -o json |
  kubectl apply --validate=false -f - >/dev/null
