# shellcheck shell=sh
base64 update.pb | tr -d '\n' > update.base64
orderer update -f update.pb
# the orderer answers before Raft has committed the update, and a change of the leader can lose it
for _ in $(seq 30); do
  if orderer fetch config after.pb 2> after.log; then
    cmp -s block.pb after.pb || updated=true
  elif is_leaving && grep -q FORBIDDEN after.log; then
    updated=true
  fi
  [ -z "${updated}" ] || break
  sleep 1
done
if [ -z "${updated}" ]; then
  cat after.log
  echo "The orderer has accepted the update of ${CHANNEL_NAME}, but has not committed it."
  exit 1
fi
echo "Channel ${CHANNEL_NAME} is updated."
