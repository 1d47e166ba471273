# shellcheck shell=sh
SUBJECT="${MEMBER}"
# other tools don't have to name an organization's group after its MSP ID
jq --arg m "${MEMBER}" '[.channel_group.groups.Application.groups[].values.MSP.value.config | select(.name == $m)]' \
  config.json > present.json
if [ "$(jq 'length > 0' present.json)" = "${JOINS}" ]; then
  echo "Nothing to do: the configuration of ${CHANNEL_NAME} says so of ${SUBJECT} already."
  echo none > update.base64
  exit 0
fi
if [ "${JOINS}" = true ] && jq -e --arg m "${MEMBER}" '.channel_group.groups.Application.groups | has($m)' config.json > /dev/null; then
  echo "Another organization in ${CHANNEL_NAME} already has the name ${MEMBER}: not signed."
  exit 1
fi
