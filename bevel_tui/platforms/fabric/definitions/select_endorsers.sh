# shellcheck shell=sh
# shellcheck disable=SC2086 # the lists are split at their blanks
ANSWERS=$(mktemp -d)
set -- ${ENDORSERS_CORE_PEER_ADDR}
for NAME in ${ENDORSING_ORG_NAMES}; do
  # With this timeout, the command has the transaction endorsed, but gives up before it sends anything to the orderer.
  ROOT="${CORE_PEER_MSPCONFIGPATH%/admin/msp}/endorsers/${NAME}/msp/cacerts/ca.crt"
  eval "${TRIAL} --peerAddresses $1 --tlsRootCertFiles ${ROOT} --waitForEvent --waitForEventTimeout 1ns" >"${ANSWERS}/${NAME}" 2>&1 &
  shift
done
wait
NAMES=""
ADDRESSES=""
set -- ${ENDORSERS_CORE_PEER_ADDR}
for NAME in ${ENDORSING_ORG_NAMES}; do
  if grep -q "deliver on all peers" "${ANSWERS}/${NAME}"; then
    NAMES="${NAMES} ${NAME}"
    ADDRESSES="${ADDRESSES} $1"
  else
    echo "The peer of ${NAME} does not endorse: $(sed -n 's/^Error: //p' "${ANSWERS}/${NAME}")"
  fi
  shift
done
! grep -q "is already initialized but called as init" "${ANSWERS}"/* || { echo "${CHAINCODE_NAME} is already initialized."; exit 0; }
[ -n "${NAMES}" ] || { grep -hv "failed to connect" "${ANSWERS}"/* || cat "${ANSWERS}"/*; exit 1; }
ENDORSING_ORG_NAMES=${NAMES}
ENDORSERS_CORE_PEER_ADDR=${ADDRESSES}
