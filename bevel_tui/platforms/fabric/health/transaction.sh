# shellcheck shell=sh
# shellcheck disable=SC2046,SC2086,SC2153 # lists of options are split into words, and CALL is in the environment
set -u
say() { printf 'bevel-tui: %s\n' "$*"; }
at() { printf -- '--peerAddresses %s --tlsRootCertFiles %s/%s/msp/cacerts/ca.crt ' "${1#*=}" "$authorities" "${1%%=*}"; }
error() { sed -n 's/^Error: //p' | tail -n 1 | sed 's/ - proposal response: .*//' | cut -c 1-400; }
# CoreDNS caches a missing record for up to 30 s. A peer's headless Service has no record until the peer is ready, and
# a peer that starts with its data looks up its chaincodes before their Services exist.
dns_deadline=$(($(date +%s) + PATIENCE))
# run_peer ERROR ARGUMENTS...: prints the command's output, after retrying for as long as ERROR is due to a missing record
run_peer() {
  retried=$1
  shift
  until output=$(peer "$@" 2>&1); do
    case $output in *"$retried"*'no such host'*) [ "$(date +%s)" -lt "$dns_deadline" ] && sleep 1 && continue ;; esac
    printf '%s\n' "$output"
    return 1
  done
  printf '%s\n' "$output"
}
fetch_config() { run_peer '' channel fetch config /tmp/config.block -c "$CHANNEL" >/tmp/error; }
call_chaincode() { run_peer 'could not launch chaincode' chaincode "$@"; }
authorities=/keys/endorsers
if [ -n "$MSP_IDS" ]; then # the endorsers' TLS CA certificates come from the channel's configuration
  authorities=/tmp/endorsers
  # an enforcer of NetworkPolicies refuses a new pod until it knows its address
  fetch_config || { sleep 2; fetch_config; } || { say refused "$CHAINCODE" "$(error < /tmp/error)"; exit 0; }
  configtxlator proto_decode --type common.Block --input /tmp/config.block > /tmp/config.json
  for one in $MSP_IDS; do
    folder=$authorities/${one%%=*}/msp/cacerts
    mkdir -p "$folder"
    jq -r --arg msp "${one#*=}" '.data.data[0].payload.data.config.channel_group.groups.Application.groups[].values.MSP.value.config
      | select(.name == $msp) | (.tls_root_certs + .tls_intermediate_certs)[]' /tmp/config.json |
      while read -r certificate; do printf '%s' "$certificate" | base64 -d; echo; done > "$folder/ca.crt"
    [ -s "$folder/ca.crt" ] || { say refused "$CHAINCODE" "${one%%=*} is not a member of channel $CHANNEL"; exit 0; }
  done
fi
everywhere=$(for one in $ENDORSERS; do at "$one"; done)
name=$CHAINCODE call=$CALL
if [ -z "$call" ]; then
  call=$METADATA
  for one in $ENDORSERS; do
    said=$(call_chaincode query -C "$CHANNEL" -n "$CHAINCODE" -c "$METADATA" $(at "$one"))
    case $said in
      *'"contracts"'*) ;;
      *'error in simulation'* | *'make sure the chaincode'* | *'failed to connect'*) say silent "$one" "$(printf '%s\n' "$said" | error)"; exit 0 ;;
      *) name=_lifecycle call=$LIFECYCLE ;;
    esac
  done
fi
read -r begun _ < /proc/uptime
for orderer in $ORDERERS; do
  # peers list the definitions of several chaincodes in any order, and only equal answers make a transaction
  for _ in 1 2 3 4 5 6 7 8 9 10; do
    said=$(call_chaincode invoke -o "$orderer" --tls --cafile /keys/orderer/tls/ca.crt -C "$CHANNEL" -n "$name" -c "$call" \
      --waitForEvent --waitForEventTimeout "${PATIENCE}s" $everywhere)
    case $name/$said in _lifecycle/*'ProposalResponsePayloads do not match'*) ;; *) break ;; esac
  done
  case $said in *'orderer client failed to connect'* | *SERVICE_UNAVAILABLE*) ;; *) break ;; esac
done
read -r ended _ < /proc/uptime
transaction=$(printf '%s\n' "$said" | sed -n 's/.*txid \[\([0-9a-f]*\)\] committed with status (VALID).*/\1/p' | head -n 1)
[ -n "$transaction" ] || { say refused "$name" "$(printf '%s\n' "$said" | error)"; exit 0; }
say sent "$transaction" "$name:$(printf '%s' "$call" | sed 's/^{"Args": *\["\([^"]*\)".*/\1/')" "$begun" "$ended"
for one in $ENDORSERS; do
  block=$(peer chaincode query -C "$CHANNEL" -n qscc -x $(at "$one") \
    -c "{\"Args\":[\"GetBlockByTxID\",\"$CHANNEL\",\"$transaction\"]}" 2>/tmp/error | head -c 40)
  say read "$one" "${block:--}" "$(error < /tmp/error)"
done
