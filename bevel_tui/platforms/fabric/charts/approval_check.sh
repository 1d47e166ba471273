# shellcheck shell=sh
# shellcheck disable=SC2015,SC2086 # names have no blanks, and a change of this text repeats the Jobs of simulated networks
NEWEST=$(peer channel fetch newest /tmp/newest.block -o ${ORDERER_URL} -c ${CHANNEL_NAME} --tls --cafile ${ORDERER_CA} 2>&1 \
  | grep -o 'Received block: [0-9]*' | grep -o '[0-9]*$')
for i in $(seq 600); do
  INFO=$(peer channel getinfo -c ${CHANNEL_NAME} 2>&1)
  HEIGHT=$(echo "${INFO}" | grep -o '"height":[0-9]*' | grep -o '[0-9]*$')
  # A peer refuses its own organization until it has the block in which that joined.
  case "${INFO}" in *"access denied"*) HEIGHT=0 ;; esac
  [ -n "${HEIGHT}" ] && [ -n "${NEWEST}" ] && [ "${HEIGHT}" -le "${NEWEST}" ] || break
  [ "$i" -gt 1 ] || echo "The peer has ${HEIGHT} blocks of ${CHANNEL_NAME} and fetches the others, up to number ${NEWEST}."
  sleep 1
done
APPROVALS=$(peer lifecycle chaincode querycommitted --channelID ${CHANNEL_NAME} --name ${CHAINCODE_NAME} -O json 2>/dev/null \
  | jq --arg SEQUENCE "${CHAINCODE_SEQUENCE}" --arg VERSION "${CHAINCODE_VERSION}" \
  'select((.sequence|tostring)==$SEQUENCE and (.version|tostring)==$VERSION)')
READINESS="peer lifecycle chaincode checkcommitreadiness --channelID ${CHANNEL_NAME} --name ${CHAINCODE_NAME}"
READINESS="${READINESS} --version ${CHAINCODE_VERSION} --sequence ${CHAINCODE_SEQUENCE} -O json"
[ "${INIT_REQUIRED}" != "true" ] || READINESS="${READINESS} --init-required"
[ -z "${ENDORSEMENT_POLICIES}" ] || READINESS="${READINESS} --signature-policy ${ENDORSEMENT_POLICIES}"
[ -n "${APPROVALS}" ] || APPROVALS=$(eval "${READINESS}" 2>/dev/null)
if [ "$(echo "${APPROVALS}" | jq --arg MSP "${CORE_PEER_LOCALMSPID}" '.approvals[$MSP]')" = true ]; then
  echo "Channel ${CHANNEL_NAME} already has the approval of ${CORE_PEER_LOCALMSPID}, skipping..."
  exit 0
fi
