# shellcheck shell=sh
# Besu saves its pending transactions to txpool.dump when it stops or falls behind, and restores them once it has caught up.
# It then announces them only to peers that connect later [besu: TransactionPool.java], so one peer has to reconnect.
# Needs the functions of late_peers.sh.

list_pending() { send_request txpool_besuTransactions | grep -Eo '0x[0-9a-f]{64}'; }

has_stuck_transactions() {
  { list_pending && sleep 10 && list_pending; } | sort | uniq -d | grep -q .
}

reconnect_one_peer() {
  connected=$(send_request admin_peers)
  for enode in $(list_peers); do
    key=${enode#enode://}
    case $connected in *"${key%%@*}"*) ;; *) continue ;; esac
    is_listed "$enode" && is_usable "$enode" || continue
    echo "Reconnecting to the peer $(print_host "$enode") to announce pending transactions."
    call_admin admin_removePeer "$enode" >/dev/null
    sleep 1
    add_peer "$enode" >/dev/null && confirm_peer "$enode"
    return
  done
}

# The file may exist for less than a second, but deleting it changes its folder's modification time. Transactions that
# are stuck for another reason cause no reconnection, because any client can send those.
announce_restored_pools() { # the data folder
  handled=
  while sleep 10; do
    modified=$(stat -c %y "$1")
    [ "$modified" != "$handled" ] && [ ! -e "$1/txpool.dump" ] || continue
    handled=$modified
    if has_stuck_transactions; then reconnect_one_peer; fi
  done
}
