# shellcheck shell=sh
decode common.Envelope update.pb update.json
jq -e --arg c "${CHANNEL_NAME}" --argjson batch "${BATCH}" --slurpfile now config.json '
  $now[0].channel_group.groups.Orderer as $before | ($before.values * $batch) as $wanted
  | .payload.data.config_update
  | .channel_id == $c
  and (.write_set | (.groups | keys) == ["Orderer"] and .values == {} and .policies == {} and .version == $now[0].channel_group.version)
  and (.write_set.groups.Orderer
    | .version == $before.version and .groups == {} and .policies == {}
    and all(.values | to_entries[];
      $batch[.key] != null and .value.value == $wanted[.key].value and .value.mod_policy == $wanted[.key].mod_policy))' \
  update.json > /dev/null || {
  echo "The update of ${CHANNEL_NAME} changes something else than its batch settings: not signed."
  exit 1
}
