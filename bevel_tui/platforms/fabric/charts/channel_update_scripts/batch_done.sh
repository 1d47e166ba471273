# shellcheck shell=sh
SUBJECT="its batch settings"
if jq -e --argjson batch "${BATCH}" '.channel_group.groups.Orderer.values | . == . * $batch' config.json > /dev/null; then
  echo "Nothing to do: ${CHANNEL_NAME} has ${SUBJECT} already."
  echo none > update.base64
  exit 0
fi
