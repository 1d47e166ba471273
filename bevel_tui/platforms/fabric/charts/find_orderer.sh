# shellcheck shell=sh
# Find an orderer of CHANNEL_NAME that has a leader. ORDERERS lists the first ones to try, and roots.pem their CAs.
ask_orderer() { # the address, the block to fetch, and the file for it
  timeout 60 peer channel fetch "$2" "$3" -o "$1" -c "${CHANNEL_NAME}" --tls --cafile "${PWD}/roots.pem" > fetch.log 2>&1
}
read_response() { tail -n 1 fetch.log | sed 's/^Error: //'; }
trust_orderers() { # a configuration as JSON
  jq -r '.channel_group.groups.Orderer.groups[].values.MSP.value.config
    | (.tls_root_certs[]?, .tls_intermediate_certs[]?) | @base64d' "$1" >> roots.pem
}
list_consenters() {
  jq -r '.channel_group.groups.Orderer.values.ConsensusType.value.metadata.consenters[] | "\(.host):\(.port)"' "$1"
}
read_block() { # a configuration block, and the file for its configuration
  configtxlator proto_decode --type common.Block --input "$1" --output block.json &&
    jq '.data.data[0].payload.data.config' block.json > "$2"
}
try_orderers() {
  for ORDERER_URL in "$@"; do
    case " ${tried} " in *" ${ORDERER_URL} "*) continue ;; esac
    if ask_orderer "${ORDERER_URL}" config block.pb; then return 0; fi
    tried="${tried} ${ORDERER_URL}"
    responses="${responses}${responses:+; }${ORDERER_URL}: $(read_response)"
  done
  return 1
}
# Set ORDERER_URL, and write the channel's configuration to config.json. On failure, $responses has the reasons.
# shellcheck disable=SC2046,SC2086 # lists of addresses
find_orderer() {
  tried=""
  responses=""
  if ! try_orderers ${ORDERERS}; then
    # the organization's own peer knows the other organizations' orderers and CAs
    timeout 30 peer channel fetch config known.pb -c "${CHANNEL_NAME}" > fetch.log 2>&1 || return 1
    read_block known.pb known.json && trust_orderers known.json || return 1
    try_orderers $(list_consenters known.json) || return 1
  fi
  read_block block.pb config.json && trust_orderers config.json
}
