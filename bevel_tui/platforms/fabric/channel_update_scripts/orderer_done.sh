# shellcheck shell=sh
SUBJECT="${ORDERER_HOST}:${ORDERER_PORT}"
CONSENTER='.channel_group.groups.Orderer.values.ConsensusType.value.metadata.consenters'
if [ "$(jq --arg h "${ORDERER_HOST}" --argjson p "${ORDERER_PORT}" "any(${CONSENTER}[]; .host == \$h and .port == \$p)" \
  config.json)" = "${JOINS}" ]; then
  echo "Nothing to do: the configuration of ${CHANNEL_NAME} says so of ${SUBJECT} already."
  echo none > update.base64
  exit 0
fi
