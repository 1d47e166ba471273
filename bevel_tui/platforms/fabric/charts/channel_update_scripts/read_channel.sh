# shellcheck shell=sh
# an election, or a restart of the only orderer within reach, takes a few seconds
deadline=$(($(date +%s) + 15))
until find_orderer; do
  if [ "$(date +%s)" -lt "${deadline}" ]; then
    sleep 1
  elif [ "${IS_OPTIONAL}" = true ]; then
    echo "${MEMBER} reaches no orderer of ${CHANNEL_NAME}, so the others remove its endpoints together with its orderers."
    echo none > update.base64
    exit 0
  else
    # shellcheck disable=SC2154 # find_orderer.sh sets it
    echo "Error: no orderer of channel ${CHANNEL_NAME} responds with a leader: ${responses}"
    exit 1
  fi
done
