# shellcheck shell=sh
SUBJECT="the addresses of ${MEMBER}"
if jq -e --argjson path "${ADDRESS_PATH}" --argjson wanted "${ADDRESSES}" '.channel_group
  | getpath($path[:4]) == null or ([$wanted[][]] - [getpath($path).value // {} | .[][]?] == [])' config.json > /dev/null; then
  echo "Nothing to do: ${CHANNEL_NAME} has ${SUBJECT} already, or does not have that member."
  echo none > update.base64
  exit 0
fi
