# shellcheck shell=sh
echo "Nothing to do: an earlier deployment made this update of ${CHANNEL_NAME}."
echo none > /work/update.base64
