# shellcheck shell=sh
# shellcheck disable=SC2034,SC2086 # the chart's script reads the results, and names have no blanks
DEFINITIONS=$(peer lifecycle chaincode querycommitted --channelID "${CHANNEL_NAME}" -O json) || exit 1
CURRENT=$(echo "${DEFINITIONS}" | jq -c --arg NAME "${CHAINCODE_NAME}" '.chaincode_definitions[]? | select(.name == $NAME)') || exit 1
CHAINCODE_SEQUENCE=$(echo "${CURRENT:-null}" | jq '(.sequence // 0) + 1')
DEFINITION="--channelID ${CHANNEL_NAME} --name ${CHAINCODE_NAME} --version ${CHAINCODE_VERSION}"
DEFINITION="${DEFINITION} -o ${ORDERER_URL} --tls --cafile ${ORDERER_CA}"
[ "${INIT_REQUIRED}" != "true" ] || DEFINITION="${DEFINITION} --init-required"
[ "${PDC_ENABLED}" != "true" ] || DEFINITION="${DEFINITION} --collections-config /opt/pdc/collections_config.json"
[ -z "${ENDORSEMENT_POLICIES}" ] || DEFINITION="${DEFINITION} --signature-policy ${ENDORSEMENT_POLICIES}"
if [ "$(echo "${CURRENT:-null}" | jq -r '.version // ""')" = "${CHAINCODE_VERSION}" ]; then
  # Only the peer can tell whether two policies are the same. With this timeout, the command has the approval endorsed,
  # but gives up before it sends anything to the orderer.
  COMMITTED_SEQUENCE=$((CHAINCODE_SEQUENCE - 1))
  ANSWER=$(eval "peer lifecycle chaincode approveformyorg ${DEFINITION} --sequence ${COMMITTED_SEQUENCE} --waitForEventTimeout 1ns" 2>&1)
  case "${ANSWER}" in
    *"with different parameters"*) ;;
    *"deliver on all peers"* | *"private data matching public hash"*) CHAINCODE_SEQUENCE=${COMMITTED_SEQUENCE} ;;
    *) echo "${ANSWER}"; exit 1 ;;
  esac
fi
echo "The definition of ${CHAINCODE_NAME} has sequence ${CHAINCODE_SEQUENCE} on channel ${CHANNEL_NAME}."
