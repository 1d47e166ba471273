# shellcheck shell=sh
if [ -f /certificate/servercrt ]; then
  base64 < /certificate/servercrt | tr -d '\n'
else
  # Only the owner has the certificate. Nobody else can replace it, because Fabric requires the owner's signature for
  # the new address in the same update.
  jq -r '.payload.data.config_update.write_set.groups.Orderer.values.ConsensusType.value.metadata.consenters[-1]
    | .server_tls_cert // ""' received.json
fi > certificate.base64
jq --arg m "${MEMBER}" --arg h "${ORDERER_HOST}" --argjson p "${ORDERER_PORT}" \
  --arg c "$(cat certificate.base64)" '.channel_group.groups.Orderer
  |= (.values.ConsensusType.value.metadata.consenters |= if any(.host == $h and .port == $p) then .
    else . + [{client_tls_cert: $c, host: $h, port: $p, server_tls_cert: $c}] end
  | .groups[$m].values.Endpoints.value.addresses |= (. // []) - ["\($h):\($p)"] + ["\($h):\($p)"])' \
  config.json > wanted.json
