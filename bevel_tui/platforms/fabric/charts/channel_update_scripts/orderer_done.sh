# shellcheck shell=sh
SUBJECT="${ORDERER_HOST}:${ORDERER_PORT}"
is_consenter() { list_consenters config.json | grep -qxF "${SUBJECT}"; }
if is_consenter && jq -e --arg m "${MEMBER}" --arg a "${SUBJECT}" \
  '.channel_group.groups.Orderer.groups[$m].values.Endpoints.value.addresses // [$a] | index($a)' config.json > /dev/null; then
  echo "Nothing to do: the configuration of ${CHANNEL_NAME} says so of ${SUBJECT} already."
  echo none > update.base64
  exit 0
fi
