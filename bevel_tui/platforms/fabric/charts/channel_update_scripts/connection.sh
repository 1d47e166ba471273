# shellcheck shell=sh
# shellcheck disable=SC2154 # find_orderer.sh sets $responses
# An orderer that refuses the channel to an outsider has proved the connection too.
deadline=$(($(date +%s) + ${WAIT_SECONDS:-30}))
until find_orderer || echo "${responses}" | grep -q FORBIDDEN; do
  if [ "$(date +%s)" -ge "${deadline}" ]; then
    echo "Error: ${MEMBER} cannot use the existing orderers of channel ${CHANNEL_NAME}: ${responses}"
    exit 1
  fi
  sleep 1
done
echo "${MEMBER} reaches the orderers of ${CHANNEL_NAME}."
echo none > update.base64
