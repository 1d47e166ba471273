# shellcheck shell=sh
# shellcheck disable=SC2034 # the chart's script reads it
DEFINITIONS=$(peer lifecycle chaincode querycommitted --channelID "${CHANNEL_NAME}" -O json) || exit 1
CHAINCODE_SEQUENCE=$(echo "${DEFINITIONS}" | jq --arg NAME "${CHAINCODE_NAME}" --arg VERSION "${CHAINCODE_VERSION}" \
  '[.chaincode_definitions[]? | select(.name == $NAME) | .sequence + (if .version == $VERSION then 0 else 1 end)][0] // 1')
