# shellcheck shell=sh
# Protobuf encodes maps in any order, so the updates are compared as JSON.
decode common.Envelope update.pb expected.json
if ! jq -en --slurpfile received received.json --slurpfile expected expected.json \
  '$received[0].payload.data.config_update == $expected[0].payload.data.config_update' > /dev/null; then
  echo "The update of ${CHANNEL_NAME} changes something else than ${SUBJECT}: not signed."
  echo "If the channel was changed after the first signature, uninstall the update's releases and deploy again."
  exit 1
fi
# the received envelope has the earlier signatures
mv received.pb update.pb
