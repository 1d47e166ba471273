# shellcheck shell=sh
if [ -n "${DEFINITION}" ]; then
  cat "/definition/${DEFINITION}"
else
  # an admission that an older version planned delivers the definition only to the first signer
  jq --arg m "${MEMBER}" '.payload.data.config_update.write_set.groups.Application.groups[$m]' received.json
fi > definition.json
jq --arg m "${MEMBER}" --arg host "${ANCHOR_HOST}" --argjson port "${ANCHOR_PORT}" \
  --slurpfile new definition.json '.channel_group.groups.Application.groups[$m] = ($new[0]
  | del(.values.Endpoints)
  | .values.AnchorPeers = {mod_policy: "Admins", version: "0", value: {anchor_peers: [{host: $host, port: $port}]}})' \
  config.json > wanted.json
