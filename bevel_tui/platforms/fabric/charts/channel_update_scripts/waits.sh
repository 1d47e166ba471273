# shellcheck shell=sh
# Fabric accepts a new consenter that is far behind or unreachable, even if the channel then has no quorum. Each signer
# therefore asks the orderers itself, from beside its own ones and by the addresses that Raft uses.
WAIT_SECONDS=${WAIT_SECONDS:-30}
now() { date +%s; }
read_number() { sed -n 's/.*Received block: \([0-9]*\).*/\1/p' fetch.log | tail -n 1; }
# any status proves the connection, and an orderer that is no consenter yet answers NOT_FOUND
is_reached() { ask_orderer "$1" newest newest.pb || grep -q "can't read the block: &{" fetch.log; }
# an orderer without a leader refuses to deliver blocks
is_active() { ask_orderer "$1" newest newest.pb && [ "$(read_number)" -ge "${newest}" ]; }

read_newest() {
  newest=""
  for address in "${ORDERER_URL}" $(list_consenters config.json); do
    if ask_orderer "${address}" newest newest.pb; then
      newest=$(read_number)
      return 0
    fi
  done
  echo "Error: no orderer of channel ${CHANNEL_NAME} responds with a leader: $(read_response)"
  exit 1
}

wait_until_reached() {
  deadline=$(($(now) + WAIT_SECONDS))
  for address in "$@"; do
    until is_reached "${address}"; do
      if [ "$(now)" -ge "${deadline}" ]; then
        echo "Error: ${CORE_PEER_LOCALMSPID} cannot reach the new orderer ${address}: $(read_response)"
        exit 1
      fi
      sleep 1
    done
  done
}

# The leader may not hear a consenter that hears the leader. Only the metrics show that, so they count if they exist.
has_active_nodes() {
  for address in ${active}; do
    case "${address}" in *".${NAMESPACE}."* | *".${NAMESPACE}:"*) ;; *) continue ;; esac
    counted=$(curl -s -m 5 "http://${address%%.*}.${NAMESPACE}:9443/metrics" 2> /dev/null |
      sed -n "s/^consensus_etcdraft_active_nodes{channel=\"${CHANNEL_NAME}\"} //p")
    [ -z "${counted}" ] || [ "${counted}" -ge "$1" ] || { inactive=" the leader hears only ${counted} of $1"; return 1; }
  done
}

# Wait until enough of the consenters have a leader and the newest block, and list those in $active.
wait_until_active() { # how many are needed, and their addresses
  needed=$1
  shift
  deadline=$(($(now) + WAIT_SECONDS))
  while :; do
    active=""
    inactive=""
    count=0
    for address in "$@"; do
      if is_active "${address}"; then
        active="${active} ${address}"
        count=$((count + 1))
      else
        inactive="${inactive} ${address}"
      fi
    done
    if [ "${count}" -ge "${needed}" ] && has_active_nodes "${needed}"; then return 0; fi
    if [ "$(now)" -ge "${deadline}" ]; then
      echo "Error: these consenters of channel ${CHANNEL_NAME} are not active:${inactive}"
      exit 1
    fi
    sleep 1
  done
}
wait_for_all() { wait_until_active $# "$@"; }
wait_for_quorum() { wait_until_active $(($# / 2 + 1)) "$@"; }

read_follower_height() {
  timeout 30 osnadmin channel list --channelID "${CHANNEL_NAME}" -o "${ORDERER_ADMIN}" --no-status \
    --ca-file /certificate/cacrt --client-cert /certificate/servercrt --client-key /certificate/serverkey 2> /dev/null |
    jq '.height // 0' 2> /dev/null
}

# The ledger grows meanwhile, so the follower must reach a block that was the newest only a moment ago.
wait_for_follower() {
  height=0
  progressed_at=$(now)
  read_at=0
  while :; do
    reading=$(read_follower_height) || reading=0
    if [ "${reading:-0}" -gt "${height}" ]; then
      height=${reading}
      progressed_at=$(now)
    fi
    if [ "$(($(now) - read_at))" -gt 15 ]; then
      read_newest
      read_at=$(now)
    fi
    [ "${height}" -le "${newest}" ] || return 0
    if [ "$(($(now) - progressed_at))" -ge "$((2 * WAIT_SECONDS))" ]; then
      echo "Error: ${ORDERER_HOST} has stopped downloading channel ${CHANNEL_NAME} at ${height} of $((newest + 1)) blocks"
      exit 1
    fi
    echo "${ORDERER_HOST} is downloading channel ${CHANNEL_NAME}: ${height} of $((newest + 1)) blocks"
    sleep 1
  done
}

# The file outlives the container, so an attempt that finds its own update committed waits again.
wait_for_awaited() {
  read -r newest addresses < awaited
  # shellcheck disable=SC2086 # a list of addresses
  wait_for_all ${addresses}
  echo "These consenters of ${CHANNEL_NAME} are active:${active}"
}
[ ! -s awaited ] || wait_for_awaited
