# shellcheck shell=sh
jq --argjson path "${ADDRESS_PATH}" --argjson wanted "${ADDRESSES}" \
  '.channel_group |= setpath($path; (getpath($path) // {mod_policy: "Admins", version: "0"}) + {value: $wanted})' \
  config.json > wanted.json
