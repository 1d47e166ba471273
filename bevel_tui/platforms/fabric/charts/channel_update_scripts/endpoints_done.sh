# shellcheck shell=sh
SUBJECT="the endpoints of ${MEMBER}"
jq --arg m "${MEMBER}" --arg addresses "${ORDERER_ADDRESSES}" '.channel_group.groups.Orderer
  | ($addresses | split(" ")) as $wanted
  | [.values.ConsensusType.value.metadata.consenters[] | "\(.host):\(.port)"] as $consenters
  | (.groups[$m].values.Endpoints.value.addresses // []) as $old
  | {old: $old, new: ($old - ($consenters - $wanted) + ($wanted - ($wanted - $consenters) - $old))}' \
  config.json > change.json
if jq -e '.old == .new' change.json > /dev/null; then
  echo "Nothing to do: ${CHANNEL_NAME} has ${SUBJECT} already."
  echo none > update.base64
  exit 0
fi
