# shellcheck shell=sh
peer channel signconfigtx -f update.pb
base64 update.pb | tr -d '\n' > update.base64
echo "${CORE_PEER_LOCALMSPID} has signed the update of ${CHANNEL_NAME}."
