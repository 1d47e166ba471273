# shellcheck shell=sh
jq --arg m "${MEMBER}" --slurpfile new "/definition/${DEFINITION}" '.channel_group.groups.Application.groups[$m] = $new[0]' \
  config.json > wanted.json
