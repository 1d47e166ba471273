# shellcheck shell=sh
SUBJECT="the ordering organization ${MEMBER}"
if [ "$(jq --arg m "${MEMBER}" '.channel_group.groups.Orderer.groups | has($m)' config.json)" = "${JOINS}" ]; then
  echo "Nothing to do: the configuration of ${CHANNEL_NAME} says so of ${SUBJECT} already."
  echo none > update.base64
  exit 0
fi
