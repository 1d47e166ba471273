# shellcheck shell=sh
jq --arg m "${MEMBER}" --slurpfile change change.json '.channel_group.groups.Orderer
  |= (.values.ConsensusType.value.metadata.consenters = $change[0].staying
  | if $change[0].is_last then del(.groups[$m]) else . end)' config.json > wanted.json
