# shellcheck shell=sh
# shellcheck disable=SC2046,SC2086,SC2153 # lists of options are split into words, and CALL is in the environment
# Sends a transaction as a client would: to one responding peer of each organization, and to the first orderer that takes it.
set -u
say() { printf 'bevel-tui: %s\n' "$*"; }
at() { printf -- '--peerAddresses %s --tlsRootCertFiles /tmp/%s.crt ' "${1#*=}" "${1%%=*}"; }
error() { sed -n 's/^Error: //p' | tail -n 1 | sed 's/ - proposal response: .*//' | cut -c 1-400; }
# CoreDNS caches a missing record for up to 30 s. A peer's headless Service has no record until the peer is ready, and
# a peer that starts with its data looks up its chaincodes before their Services exist.
dns_deadline=$(($(date +%s) + PATIENCE))
# run_peer SECONDS ERROR ARGUMENTS...: prints the command's output, after retrying for as long as ERROR is due to a
# missing record. The peer command has no deadline of its own for a response.
run_peer() {
  seconds=$1 retried=$2
  shift 2
  until output=$(timeout "$seconds" peer "$@" 2>&1); do
    case $output in
      *"$retried"*'no such host'*) [ "$(date +%s)" -lt "$dns_deadline" ] && sleep 1 && continue ;;
      *'Error: '*) ;;
      *) output="$output
Error: no response within $seconds s" ;;
    esac
    printf '%s\n' "$output"
    return 1
  done
  printf '%s\n' "$output"
}
query() { run_peer "$PATIENCE" 'could not launch chaincode' chaincode query -C "$CHANNEL" -n "$1" -c "$2" $(at "$3"); }

fetch_config() {
  for address in $OWN_PEERS; do
    export CORE_PEER_ADDRESS="$address"
    run_peer "$PATIENCE" '' channel fetch config /tmp/config.block -c "$CHANNEL" >/tmp/error && return
  done
  return 1
}
# list_authorities GROUP [MSP]: prints TLS CA certificates from the channel's configuration
list_authorities() {
  jq -r --arg group "$1" --arg msp "${2:-}" '.data.data[0].payload.data.config.channel_group.groups[$group].groups[]?.values.MSP.value.config
    | select($msp == "" or .name == $msp) | (.tls_root_certs + .tls_intermediate_certs)[]' /tmp/config.json |
    while read -r certificate; do printf '%s' "$certificate" | base64 -d; echo; done
}
# an enforcer of NetworkPolicies refuses a new pod until it knows its address
fetch_config || { sleep 2; fetch_config; } || { say refused "$CHAINCODE" "$(error < /tmp/error)"; exit 0; }
configtxlator proto_decode --type common.Block --input /tmp/config.block > /tmp/config.json
for one in $MSP_IDS; do list_authorities Application "${one#*=}" > "/tmp/${one%%=*}.crt"; done
list_authorities Orderer > /tmp/orderers.pem

name=$CHAINCODE call=${CALL:-$METADATA}
# can_endorse ORGANIZATION=ADDRESS: simulates the call, which writes nothing. It switches to _lifecycle if the chaincode
# responds, but does not know the contract API's call.
can_endorse() {
  [ -s "/tmp/${1%%=*}.crt" ] || { said="Error: ${1%%=*} is not a member of channel $CHANNEL"; return 1; }
  [ -z "$CALL" ] || { said=$(query "$CHAINCODE" "$CALL" "$1"); return; }
  said=$(query "$CHAINCODE" "$METADATA" "$1")
  case $said in
    *'"contracts"'*) return 0 ;;
    *'error in simulation'* | *'make sure the chaincode'*) return 1 ;;
    *'endorsement failure during query'*) ;;
    *'Error: '*) return 1 ;;
  esac
  said=$(query _lifecycle "$LIFECYCLE" "$1") || return 1
  name=_lifecycle call=$LIFECYCLE
}
chosen='' count=0
for one in $ENDORSERS; do
  case $chosen in *" ${one%%=*}="*) continue ;; esac
  if can_endorse "$one"; then
    chosen="$chosen $one" count=$((count + 1))
  else
    say silent "$one" "$(printf '%s\n' "$said" | error)"
  fi
done
# a transaction with too few endorsements would stay on the ledger as an invalid one
[ "$count" -ge "$NEEDED" ] || exit 0

everywhere=$(for one in $chosen; do at "$one"; done)
read -r begun _ < /proc/uptime
rejection=''
for orderer in $ORDERERS; do
  # peers list the definitions of several chaincodes in any order, and only equal answers make a transaction
  for _ in 1 2 3 4 5 6 7 8 9 10; do
    said=$(run_peer $((2 * PATIENCE)) 'could not launch chaincode' chaincode invoke -o "$orderer" --tls --cafile /tmp/orderers.pem \
      -C "$CHANNEL" -n "$name" -c "$call" --waitForEvent --waitForEventTimeout "${PATIENCE}s" $everywhere)
    case $name/$said in _lifecycle/*'ProposalResponsePayloads do not match'*) ;; *) break ;; esac
  done
  case $said in
    *'error getting broadcast client'*) said=${rejection:-$said} ;; # an orderer's own words explain more
    *'error sending transaction'*) rejection=$said ;;
    *) break ;;
  esac
done
read -r ended _ < /proc/uptime
transaction=$(printf '%s\n' "$said" | sed -n 's/.*txid \[\([0-9a-f]*\)\] committed with status (VALID).*/\1/p' | head -n 1)
[ -n "$transaction" ] || { say refused "$name" "$(printf '%s\n' "$said" | error)"; exit 0; }
say sent "$transaction" "$name:$(printf '%s' "$call" | sed 's/^{"Args": *\["\([^"]*\)".*/\1/')" "$begun" "$ended"
for one in $chosen; do
  block=$(timeout "$PATIENCE" peer chaincode query -C "$CHANNEL" -n qscc -x $(at "$one") \
    -c "{\"Args\":[\"GetBlockByTxID\",\"$CHANNEL\",\"$transaction\"]}" 2>/tmp/error | head -c 40)
  say read "$one" "${block:--}" "$(error < /tmp/error)"
done
