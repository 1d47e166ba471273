# shellcheck shell=sh
jq --arg m "${MEMBER}" 'del(.channel_group.groups.Application.groups[] | select(.values.MSP.value.config.name == $m))' \
  config.json > wanted.json
