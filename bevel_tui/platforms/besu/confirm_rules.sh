# shellcheck shell=bash
# Confirms a change of the chain's rules for an organization's nodes, and waits until their blocks follow it.
#   SECRET        the Secret that tells the nodes that all others have the change, too
#   CONFIRM_BY    the Unix time after which nodes may have given the change up
#   CHANGE_TIME   the Unix time of the change
#   CHANGE_BLOCK  its block, or 0 if it has only a time
#   URLS          the organization's nodes
set -uo pipefail

has_changed() {
  newest=$(curl -sf -m 10 -H 'Content-Type: application/json' "$1" \
    -d '{"jsonrpc":"2.0","id":1,"method":"eth_getBlockByNumber","params":["latest",false]}' |
    jq -ern 'input.result | "\(.number) \(.timestamp)"' 2>/dev/null) &&
    [[ $newest =~ ^(0x[0-9a-f]+)\ (0x[0-9a-f]+)$ ]] && ((BASH_REMATCH[1] >= CHANGE_BLOCK && BASH_REMATCH[2] >= CHANGE_TIME))
}

until kubectl get secret "$SECRET" >/dev/null 2>&1; do
  if (($(date +%s) >= CONFIRM_BY)); then
    echo "Error: the nodes have restarted too late for this change of the rules. Deploy again, which allows twice the time."
    exit 1
  fi
  # With its own option for a timeout, kubectl ignores the pod's service account and calls localhost.
  timeout 20 kubectl create secret generic "$SECRET" --from-literal=confirmed=yes >/dev/null || sleep 2
done
if ((CHANGE_BLOCK > 0)); then point="block $CHANGE_BLOCK"; else point="$(date -u -d "@$CHANGE_TIME" +%H:%M:%S) UTC"; fi
echo "Waiting for the new rules, which begin at $point."
for url in $URLS; do
  until has_changed "$url"; do sleep 2; done
done
echo "The blocks follow the new rules."
