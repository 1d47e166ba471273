# shellcheck shell=sh
SUBJECT="${ORDERER_NAME}"
# The organization's addresses tell which consenters are its own. They stay until its last consenter leaves.
jq --arg m "${MEMBER}" --arg o "${ORDERER_NAME}." '.channel_group.groups.Orderer
  | (.groups[$m].values.Endpoints.value.addresses // []) as $addresses
  | .values.ConsensusType.value.metadata.consenters as $all
  | ($all | map(select("\(.host):\(.port)" as $address | any($addresses[]; . == $address)))) as $own
  | ($own | map(select(.host | startswith($o)))) as $leaving
  | {leaving: $leaving, staying: ($all - $leaving), is_last: ($own == $leaving)}' config.json > change.json
if jq -e '.leaving == []' change.json > /dev/null; then
  echo "Nothing to do: the configuration of ${CHANNEL_NAME} says so of ${SUBJECT} already."
  echo none > update.base64
  exit 0
fi
