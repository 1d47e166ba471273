# shellcheck shell=sh
# Fabric rejects two versions of one MSP, so a member's entry is copied with its revocations.
jq --arg m "${MEMBER}" '[.channel_group.groups.Application.groups[] | select(.values.MSP.value.config.name == $m)][0]' \
  config.json > definition.json
if [ "$(cat definition.json)" = null ]; then
  if [ -z "${DEFINITION}" ]; then
    echo "Error: ${MEMBER} is no longer a member of channel ${CHANNEL_NAME}, so its definition is unknown"
    exit 1
  fi
  # the definition is generated only once, and the CA may have been renewed since
  jq --arg root "$(base64 < "${DEFINITION_ROOT}" | tr -d '\n')" '.values.MSP.value.config
    |= (.root_certs = [$root] | .tls_root_certs = [$root]
    | (.fabric_node_ous[]? | objects | select(.certificate).certificate) = $root)' \
    "/definition/${DEFINITION}" > definition.json
fi
# Without endpoints, no client is sent to orderers that serve nothing yet.
jq --arg m "${MEMBER}" --slurpfile new definition.json '.channel_group.groups.Orderer.groups[$m] = ($new[0]
  | .values = {MSP: .values.MSP, Endpoints: {mod_policy: "Admins", version: "0", value: {addresses: []}}})' \
  config.json > wanted.json
