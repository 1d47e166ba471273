# shellcheck shell=sh
# Only the owner may change its endpoints, but the others may delete them together with its group.
jq --arg m "${MEMBER}" --arg signs "${OWNER_SIGNS}" --slurpfile change change.json '.channel_group.groups.Orderer
  |= (.values.ConsensusType.value.metadata.consenters = $change[0].staying
  | if $change[0].is_last then del(.groups[$m])
    elif $signs == "true" and .groups[$m].values.Endpoints.value.addresses != null
    then .groups[$m].values.Endpoints.value.addresses -= [$change[0].leaving[] | "\(.host):\(.port)"]
    else . end)' config.json > wanted.json
