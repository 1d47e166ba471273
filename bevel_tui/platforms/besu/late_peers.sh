# shellcheck shell=sh
# If Besu cannot resolve a static peer at startup, it forgets the name and dials 127.0.0.1 forever [besu: EnodeURLImpl.java].
# If the peer is not listening yet, Besu does not dial it again for 30 s [besu: RlpxAgent.java].
# So Besu starts without such peers, and gets each one through its admin API when it is available.
#   all_peers     the file with the node's static peers
#   live_peers    the mounted ConfigMap, which no longer lists a peer that has left
#   admin_ports   the local ports that may serve the admin API
#   proxy_folder  the folder that the node shares with its JSON-RPC proxy, if it has one
# shellcheck disable=SC2154

has_hostname() { echo "$1" | grep -q '@[0-9.-]*[A-Za-z][A-Za-z0-9.-]*:'; }
is_listed() { grep -qF "${1%%@*}" "$live_peers"; }
list_peers() { grep -o 'enode://[^"]*' "$all_peers"; }
print_host() { echo "$1" | sed 's/.*@//; s/:.*//'; }
is_resolvable() { timeout 15 getent ahosts "$(print_host "$1")" >/dev/null; }
is_usable() { ! has_hostname "$1" || is_resolvable "$1"; }

# A gateway accepts the connection even if its node is down, but then closes it. A node waits for the handshake.
# Only the proxy guarantees an admin API, so a node without one dials such a peer itself.
is_refusing() {
  [ -d "$proxy_folder" ] && has_hostname "$1" || return
  case $1 in *"@$(uname -n)."*) return 1 ;; esac # this node
  peer_address=$(timeout 15 getent ahosts "$(print_host "$1")")
  [ -n "$peer_address" ] || return
  peer_port=${1##*:}
  # shellcheck disable=SC2016
  timeout 2 bash -c 'exec 3<>"/dev/tcp/$0/$1" && read -rt 0.5 <&3' "${peer_address%% *}" "${peer_port%%[!0-9]*}" 2>/dev/null
  [ $? = 1 ]
}

# Gives up after a minute, because Besu may reach the peer at another of its addresses.
wait_until_listening() {
  for _ in $(seq 30); do
    is_refusing "$1" || return 0
    sleep 2
  done
}

# Prints the first response that has a result. Besu's image has no HTTP client.
send_request() { # method, [parameters as JSON]
  request=$(printf '{"jsonrpc":"2.0","id":1,"method":"%s","params":[%s]}' "$1" "${2-}")
  for port in $admin_ports; do
    # shellcheck disable=SC2016
    timeout 30 bash -c 'exec 3<>"/dev/tcp/127.0.0.1/$0" &&
      printf "POST / HTTP/1.0\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: ${#1}\r\n\r\n%s" "$1" >&3 &&
      cat <&3' "$port" "$request" 2>/dev/null | tr -d ' \r\n' | grep '"result":' && return
  done
  return 1
}

# Prints the result, true or false.
call_admin() { # method, enode
  send_request "$1" "\"$2\"" | grep -Eo '"result":(true|false)' | grep -Eo 'true|false'
}

# Prints whether the peer was new to Besu. Fails if the peer leaves the network first.
add_peer() {
  while is_listed "$1"; do
    is_usable "$1" && call_admin admin_addPeer "$1" && return
    sleep 3
  done
  return 1
}

# DNS may have failed between our lookup and Besu's. Java remembers a failure for 10 s, so the peer is added twice.
confirm_peer() {
  for _ in 1 2; do
    sleep 15
    is_new=$(add_peer "$1") || return
    [ "$is_new" = true ] || continue
    # Besu dials one address per key, so the entry for 127.0.0.1 must go. Only another unresolvable name matches it.
    call_admin admin_removePeer "${1%%@*}@unresolved.invalid.:${1##*:}" >/dev/null
  done
}

print_available_peers() {
  for enode in $(list_peers); do
    if is_usable "$enode" && ! is_refusing "$enode"; then echo "\"$enode\""; fi &
  done | paste -sd , - | sed 's/.*/[&]/'
}

add_late_peers() { # the file that Besu started with
  for enode in $(list_peers); do
    has_hostname "$enode" || continue
    {
      if ! grep -qF "$enode" "$1"; then
        echo "Starting without the peer $(print_host "$enode"). It will be added when it is available."
        wait_until_listening "$enode"
        add_peer "$enode" >/dev/null && echo "Added the peer $(print_host "$enode")."
      fi
      confirm_peer "$enode"
      # The mounted list can be two minutes out of date, so the peer may have left just before it was added.
      sleep 120
      is_listed "$enode" || call_admin admin_removePeer "$enode" >/dev/null
    } &
  done
  wait
}
