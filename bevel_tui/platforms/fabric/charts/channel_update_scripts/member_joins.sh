# shellcheck shell=sh
if [ -n "${DEFINITION}" ]; then
  cat "/definition/${DEFINITION}"
else
  # an admission that an older version planned delivers the definition only to the first signer
  jq --arg m "${MEMBER}" '.payload.data.config_update.write_set.groups.Application.groups[$m]' received.json
fi > definition.json
# Fabric rejects two versions of one MSP, so an ordering organization's entry is copied with its revocations.
jq --arg m "${MEMBER}" --arg host "${ANCHOR_HOST}" --argjson port "${ANCHOR_PORT}" --slurpfile new definition.json '
  [.channel_group.groups.Orderer.groups[].values.MSP | select(.value.config.name == $m)][0] as $ordering
  | .channel_group.groups.Application.groups[$m] = ($new[0]
  | .values.MSP |= ($ordering // .)
  | del(.values.Endpoints)
  | .values.AnchorPeers = {mod_policy: "Admins", version: "0", value: {anchor_peers: [{host: $host, port: $port}]}})' \
  config.json > wanted.json
