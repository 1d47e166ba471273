# shellcheck shell=sh
if [ "$(cat /handed/update_base64)" = none ]; then
  echo "The update that was handed over is empty, and ${CHANNEL_NAME} is not as it should be."
  exit 1
fi
base64 -d < /handed/update_base64 > received.pb
decode common.Envelope received.pb received.json
