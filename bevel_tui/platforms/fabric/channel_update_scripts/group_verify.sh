# shellcheck shell=sh
decode common.Envelope update.pb update.json
jq -e --arg c "${CHANNEL_NAME}" --arg m "${MEMBER}" --slurpfile change change.json --slurpfile now config.json '
  $now[0].channel_group.groups.Orderer as $before
  | .payload.data.config_update
  | .channel_id == $c
  and (.write_set | (.groups | keys) == ["Orderer"] and .values == {} and .policies == {} and .version == $now[0].channel_group.version)
  and (.write_set.groups.Orderer
    | ([.values | to_entries[] | select(.value.value != null).key] == ["ConsensusType"])
    and .values.ConsensusType.value == ($before.values.ConsensusType.value | .metadata.consenters = $change[0].staying)
    and all(.policies[]; .policy == null)
    and all(.groups[]; .groups == {} and .values == {} and .policies == {})
    and if $change[0].is_last
      then (.groups | keys) == ($before.groups | keys) - [$m] and .mod_policy == $before.mod_policy
        and (.values | keys) == ($before.values | keys) and (.policies | keys) == ($before.policies | keys)
      else .version == $before.version and .groups == {} end)' update.json > /dev/null || {
  echo "The update of ${CHANNEL_NAME} changes something else than ${ORDERER_NAME}: not signed."
  exit 1
}
