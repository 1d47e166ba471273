# shellcheck shell=sh
# Besu saves its pending transactions to txpool.dump when it stops or falls behind, and restores them once it has caught up.
# It then announces them only to peers that connect later [besu: TransactionPool.java], so one peer has to reconnect.
# Needs the functions of late_peers.sh.

list_pending() { send_request txpool_besuTransactions | grep -Eo '0x[0-9a-f]{64}'; }

# The wait also outlasts the 30 s in which Besu would not dial a peer again.
has_stuck_transactions() {
  { list_pending && sleep 30 && list_pending; } | sort | uniq -d | grep -q .
}

is_connected() {
  key=${1#enode://}
  send_request admin_peers | grep -qF "${key%%@*}"
}

# A peer that is catching up itself ignores the announcement, so up to three are tried, one at a time.
reconnect_while_stuck() {
  attempts=0
  for enode in $(list_peers); do
    is_connected "$enode" || continue
    [ $attempts -lt 3 ] && has_stuck_transactions || return 0
    is_listed "$enode" && is_usable "$enode" || continue
    attempts=$((attempts + 1))
    echo "Reconnecting to the peer $(print_host "$enode") to announce pending transactions."
    call_admin admin_removePeer "$enode" >/dev/null
    sleep 1
    add_peer "$enode" >/dev/null && confirm_peer "$enode"
  done
}

# Looks only after a start or a restore, because any client can send a transaction that stays pending.
# The file may exist for less than a second, but deleting it changes its folder's modification time.
announce_restored_pools() { # the data folder
  handled=
  while sleep 10; do
    modified=$(stat -c %y "$1")
    [ "$modified" != "$handled" ] && [ ! -e "$1/txpool.dump" ] || continue
    handled=$modified
    if list_pending >/dev/null; then reconnect_while_stuck; fi
  done
}
