# shellcheck shell=sh
jq --arg m "${MEMBER}" --slurpfile change change.json '.channel_group.groups.Orderer.groups[$m].values.Endpoints
  |= (. // {mod_policy: "Admins", version: "0"}) + {value: {addresses: $change[0].new}}' config.json > wanted.json
