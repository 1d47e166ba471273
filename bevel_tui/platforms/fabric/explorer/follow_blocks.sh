# shellcheck shell=sh
# shellcheck disable=SC3012 # dash, bash and BusyBox compare texts with \<
# CHANNELS: name=number to begin with a block, name=-count for the newest ones. SINCE: begin with this time.
# METRICS: addresses of operations services.
is_before() { fetch "$1" "$2" && [ "$(show "$1" | jq -rs '.[-1].transactions[-1].time')" \< "$SINCE" ]; }
failures=0
await_peer() { # its height takes back its problem, although another peer gives the blocks
  mkdir "$HOME/$1.$CORE_PEER_ADDRESS" 2>/dev/null || return 0
  until height=$(ask_height "$1" 2>/dev/null); do sleep 10; done
  rmdir "$HOME/$1.$CORE_PEER_ADDRESS"
  tell_height "$1"
}
try_next_peer() { # ends the channel's process if nobody waits for new blocks
  problem "$1"
  failures=$((failures + 1))
  [ -n "$FOLLOW" ] || [ "$failures" -lt "$PEER_FAILURES" ] || exit 0
  sleep 2
  [ -z "$FOLLOW" ] || await_peer "$1" &
  next_peer
}
follow() {
  until height=$(height "$1") && [ -n "$height" ]; do try_next_peer "$1"; done
  tell_height "$1"
  newest=$((height - 1)) number=$2
  if [ -n "$SINCE" ] && [ "$number" -lt 0 ]; then
    low=-1 high=$height
    while [ $((high - low)) -gt 1 ]; do
      middle=$(((low + high) / 2))
      if is_before "$1" "$middle"; then low=$middle; else high=$middle; fi
    done
    number=$high
  elif [ "$number" -lt 0 ]; then
    number=$((height + number)); [ "$number" -ge 0 ] || number=0
  fi
  while [ -n "$FOLLOW" ] || [ "$number" -le "$newest" ]; do
    until fetch "$1" "$number"; do try_next_peer "$1"; done
    show "$1"
    number=$((number + 1))
    if [ "$number" -gt "$newest" ] && [ $((number % 20)) = 0 ]; then
      height=$(height "$1")
      # a network with more blocks than this pod can read: stay with the newest
      [ $((${height:-0} - number)) -le 40 ] || number=$((height - 5))
    fi
  done
}
metrics() {
  while :; do
    for node in $METRICS; do
      text=$({ curl -sm 5 "http://$node/metrics" || wget -qT 5 -O - "http://$node/metrics"; } 2>/dev/null |
        grep -E '^(ledger_blockchain_height|consensus_etcdraft)')
      [ "$text" = "$(cat "$HOME/$node" 2>/dev/null)" ] && [ -s "$HOME/$node" ] && continue
      printf '%s' "$text" >"$HOME/$node"
      jq -nc --arg node "$node" --arg text "$text" '{node: $node, metrics: $text}'
    done
    [ -n "$FOLLOW" ] || break
    sleep 5
  done
}
for channel in $CHANNELS; do follow "${channel%%=*}" "${channel#*=}" & done
[ -n "$FOLLOW" ] || wait # the heights of all nodes are compared at the end
[ -z "$METRICS" ] || metrics &
wait
