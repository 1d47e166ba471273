# shellcheck shell=sh
jq --arg m "${MEMBER}" 'del(.channel_group.groups.Orderer.groups[$m])' config.json > wanted.json
