# shellcheck shell=sh
jq --argjson batch "${BATCH}" '.channel_group.groups.Orderer.values |= . * $batch' config.json > wanted.json
