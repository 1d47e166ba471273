# shellcheck shell=sh
SUBJECT="${ORDERER_NAME}"
# The consenter's endpoint may be withdrawn already, so it is found by its name. Only adopted organizations share names.
jq --arg m "${MEMBER}" --arg o "${ORDERER_NAME}." --arg last "${IS_LAST}" '.channel_group.groups.Orderer
  | def listed($addresses): "\(.host):\(.port)" as $address | any($addresses[]; . == $address);
  (.groups[$m].values.Endpoints.value.addresses // []) as $own
  | [.groups | del(.[$m]) | .[].values.Endpoints.value.addresses[]?] as $others
  | .values.ConsensusType.value.metadata.consenters as $all
  | ($all | map(select((.host | startswith($o)) and (listed($others) | not)))) as $leaving
  | {leaving: $leaving, staying: ($all - $leaving),
    is_last: ($last == "true" and .groups[$m] != null and ($all - $leaving | any(listed($own)) | not))}' \
  config.json > change.json
if jq -e '.leaving == [] and (.is_last | not)' change.json > /dev/null; then
  echo "Nothing to do: the configuration of ${CHANNEL_NAME} says so of ${SUBJECT} already."
  echo none > update.base64
  exit 0
fi
