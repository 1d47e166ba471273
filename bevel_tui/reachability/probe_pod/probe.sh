# shellcheck shell=sh
say() { printf '%s %s\n' 'MARK' "$*"; }
have() { command -v "$1" >/dev/null 2>&1; }
t="${PROBE_TIMEOUT:-5}"
# musl and busybox skip the search list for a name with enough dots, so a Service's name gets the cluster domain here
services=$(sed -n 's/^search.* \(svc[.][^ ]*\).*/\1/p' /etc/resolv.conf 2>/dev/null)
resolve() {
  case "$1" in *.svc) set -- "${1%.svc}.${services:-svc}" ;; esac
  case "$1" in *[!0-9.]*) ;; *) echo "$1"; return ;; esac
  if have getent; then getent ahosts "$1" | cut -d ' ' -f 1
  else nslookup "$1" 2>/dev/null | sed -n '/^Name:/,$s/^Address[^:]*: *\([0-9a-fA-F.:]*\).*/\1/p'
  fi | sort -u
}
query() { # getent cannot tell a name that does not exist from a server that does not respond
  said=$(LC_ALL=C timeout 3 nslookup -type=a "$1." 2>&1)
  case "$?,$said" in
    *SERVFAIL*|*REFUSED*) echo failed ;;
    *Name:*) echo found ;;
    *NXDOMAIN*|*'No answer'*) echo missing ;;
    124,*|137,*|143,*|*'timed out'*|*'no servers'*|*refused*|*unreachable*) echo silent ;;
    *) echo unknown ;;
  esac
} 2>/dev/null
why() { # host, seconds that its lookup took
  case "$(query "$1")" in
    missing) ;;
    found) say resolver "$1" no-resolver ;; # the record exists, so the first query was lost
    unknown) [ "$2" -lt 4 ] || locate "$1" ;;
    *) locate "$1" ;;
  esac
}
locate() { # a DNS that answers for its own Services has received the query, and is waiting for another server
  case "$(query "kubernetes.default.${services:-svc.cluster.local}")" in
    found|missing) word=no-upstream ;;
    unknown) if [ -n "$(resolve kubernetes.default.svc)" ]; then word=no-upstream; else word=no-resolver; fi ;;
    *) word=no-resolver ;;
  esac
  say resolver "$1" "$word"
}
whole() { case "$1" in *:*) printf '[%s]:%s' "$1" "$2" ;; *) printf '%s:%s' "$1" "$2" ;; esac; }
connect() { # port, address, seconds; sets `word`
  if have nc && nc -h 2>&1 | grep -q -e '-z'; then
    # Alpine's nc only reports a refusal with the second -v
    said=$(LC_ALL=C nc -w "$3" -vvz "$2" "$1" 2>&1) && word=connected || case "$said" in
      *refused*) word=refused ;;
      *'timed out'*|*'in progress'*|'') word=timeout ;;
      *) word=unreachable ;;
    esac
  else
    # curl stays connected until its time is over, so the first try is short
    for most in 0.5 "$3"; do
      said=$(LC_ALL=C curl -sSv -g -o /dev/null --connect-timeout "$most" -m "$most" -w '%{stderr} |%{time_connect}|' \
        "telnet://$(whole "$2" "$1")" </dev/null 2>&1)
      code=$?
      took="${said##* |}"; took="${took%%|*}"
      case "$code,$took" in 28,*[1-9]*) break ;; 28,*) ;; *) break ;; esac
    done
    case "$took" in
      *[1-9]*) word=connected ;;
      *) case "$code,$said" in 28,*) word=timeout ;; 7,*refused*) word=refused ;; *) word=unreachable ;; esac ;;
    esac
  fi
}
send() { # protocol, host, address, port, seconds; sets `word`, and `said` to curl's output
  word=unknown
  have curl || return
  case "$1" in tcp) url="telnet://$(whole "$3" "$4")" ;; http) url="http://$2/" ;; *) url="https://$2/" ;; esac
  # -k: the request carries no secret, and the caller compares the certificate. The padding fills a whole packet.
  said=$(LC_ALL=C curl -sS -g -k --noproxy '*' -o /dev/null -m "$5" --connect-to "::$(whole "$3" "$4")" \
    -H "X-Padding: $(printf '%02000d' 0)" -w '%{stderr}%{certs} |%{time_connect}|%{time_appconnect}|%{http_code}|' \
    -v "$url" </dev/null 2>&1)
  code=$?
  figures="${said##* |}"
  connected="${figures%%|*}"; figures="${figures#*|}"
  secured="${figures%%|*}"; figures="${figures#*|}"
  status="${figures%%|*}"
  # some versions of curl report no connection time until the handshake has finished
  case "$said" in *'Client hello'*|*'Connected to'*) connected=1 ;; esac
  case "$1,$secured" in tls,*[1-9]*) word=ok; return ;; esac
  case "$code,$1,$status" in
    *,50[234]) word=backend ;;
    *,[1-5]??) word=ok ;;
    1,http,*|8,http,*) word=answer ;; # the response is not HTTP
    7,*) case "$said" in *refused*) word=refused ;; *) word=unreachable ;; esac ;;
    28,*) case "$1,$connected" in tcp,*[1-9]*) word=ok ;; *[1-9]*) word=silent ;; *) word=timeout ;; esac ;;
    # a server that demands a client certificate sends its own first
    35,*) case "$said" in *'(IN), TLS handshake, Certificate'*) word=ok ;; *) word=closed ;; esac ;;
    0,tcp,*|52,*|55,*|56,*) word=closed ;;
  esac
}
fingerprint() { # of the first certificate in the output of `send`
  printf '%s\n' "$said" | sed '1,/BEGIN CERTIFICATE/d; /END CERTIFICATE/,$d' | grep '^[A-Za-z0-9+/=]*$' \
    | base64 -d | sha256sum | cut -d ' ' -f 1
}
shake_hands() { # port, address, host; sets `found` to the certificate's fingerprint, and `code`
  shown=$(timeout "$((t + 1))" openssl s_client -connect "$(whole "$2" "$1")" -servername "$3" </dev/null 2>/dev/null)
  code=$?
  found=$(printf '%s\n' "$shown" | openssl x509 -noout -fingerprint -sha256 2>/dev/null \
    | sed 's/.*=//; s/://g' | tr A-F a-f)
}
read_certificate() { # port, address, host; sets `found`, and `word` to ok, silent, closed or unknown
  found=
  if have openssl; then
    shake_hands "$@"
    # GNU timeout ends with 124, busybox with the signal's 143
    case "$found,$code" in ,124|,137|,143) word=silent ;; ,*) word=closed ;; *) word=ok ;; esac
    return
  fi
  send tls "$3" "$2" "$1" "$t"
  case "$word,$said" in
    ok,*'BEGIN CERTIFICATE'*) found=$(fingerprint) ;;
    ok,*|unknown,*) word=unknown ;;
    silent,*|timeout,*) word=silent ;;
    *) word=closed ;;
  esac
}
greet() { # protocol, address, port, seconds; the test of protocols/peer_ports.py; sets `word`
  reply=$({ { printf '\026\003\001\026\000\001\000\025\374\003\003'; head -c 5626 /dev/zero; } \
    | curl -s -N -g --noproxy '*' -m "$4" "telnet://$(whole "$2" "$3")"; echo "|$?"; } 2>/dev/null \
    | head -c 16 | LC_ALL=C tr -c 'A-Z0-9|' .)
  case "$1,$reply" in
    *',|1.'|'stream,|28.') ;; # curl cannot send it, or the node need not react
    *',|28.') word=silent ;;
    *',|'*) send tcp "$2" "$2" "$3" 0.5
      case "$word,$1" in ok,*) ;; *,rlpx) word=connected ;; *) word=closed ;; esac ;;
    rlpx*,*|*,HTTP*) word=answer ;;
    *) word=ok ;;
  esac
}
get() { curl -sS -g -m "$t" "$@" 2>/dev/null; }
post() { get -H 'Content-Type: application/json' -d "$1" "$2/"; }
rpc() { post "{\"jsonrpc\":\"2.0\",\"id\":1,\"method\":\"$2\",\"params\":[$3]}" "$1"; }
hex() { sed -n "s/.*\"$1\": *\"\(0x[0-9a-fA-F]*\)\".*/\1/p"; }
finalized() { # the newest finalized block of a Substrate node: number, time, the chain's first block
  block=$(rpc "$1" chain_getFinalizedHead '' | hex result)
  [ -n "$block" ] || return
  printf ';number=%s;made=%s;first=%s;now=%s' "$(rpc "$1" chain_getHeader "\"$block\"" | hex number)" \
    "$(rpc "$1" state_getStorage "\"TIMESTAMP\",\"$block\"" | hex result)" \
    "$(rpc "$1" chain_getBlockHash 0 | hex result)" "$(date +%s)"
}
keys() { get "$1" | grep -o '[A-Za-z0-9+/]\{43\}=' | sort -u | tr '\n' ','; }
ask() {
  if ! have curl; then say health "$3" "$1" "$2" unknown; return; fi
  url="http://$(whole "$2" "$1")"
  most=500
  [ "$4" != managers ] || most=10000
  said=$(case "$4" in
    health) rpc "$url" system_health ''; finalized "$url" ;;
    eth) post '[{"jsonrpc":"2.0","id":1,"method":"eth_blockNumber","params":[]},
      {"jsonrpc":"2.0","id":2,"method":"net_peerCount","params":[]}]' "$url" ;;
    http) get -o /dev/null -w '%{http_code}' "$url/" | sed 's/^000$//' ;;
    managers) own=$(keys "$url/keys"); [ -z "$own" ] || printf 'own=%s;known=%s' "$own" "$(keys "$url/partyinfo/keys")" ;;
    *) get "$url/$4" ;;
  esac | head -c "$most" | tr -d '[:space:]')
  say health "$3" "$1" "$2" "${said:--}"
}
await_policy() { # a NetworkPolicy controller such as kube-router rejects a new pod until it has learned the pod's address
  for _ in 1 2 3 4 5; do
    connect "$1" "$2" "$t"
    [ "$word" = refused ] || return
    sleep 1
  done
}
look_up() { # sets `host`, `addresses`, and `began`
  host="$1"
  began=$(date +%s 2>/dev/null)
  addresses=$(resolve "$host")
  # Unlike glibc, musl gives up if a search domain answers "no data". A slow failure has another cause.
  [ -n "$addresses" ] || [ $(($(date +%s) - began)) -ge 4 ] || addresses=$(resolve "$host.")
  [ -n "$addresses" ] || why "$host" "$(($(date +%s) - began))"
  say name "$host" "$(printf '%s' "${addresses:--}" | tr '\n' ',')"
}
look() {
  waited=
  look_up "${1%%/*}"
  rest="$1"
  while [ "$rest" != "${rest#*/}" ]; do
    rest="${rest#*/}"
    one="${rest%%/*}"
    for address in $addresses; do
      case "$host,$waited" in *.svc,|*.svc.*,) await_policy "${one#*:}" "$address"; waited=yes ;; esac
      case "$one" in
        tcp:*|tls:*) test_port "$one" "$address" ;;
        *) ask "${one#*:}" "$address" "$host" "${one%%:*}" ;;
      esac
    done
  done
}
trace() {
  # shellcheck disable=SC2046 # the fields contain no spaces
  set -- $(printf '%s' "${1#@}" | tr / ' ')
  send "$@" "$t"
  if [ "$word" = refused ]; then sleep 2; send "$@" "$t"; fi # see await_policy
  say hop "$@" "$word"
}
request() { # protocol:port, name, address, seconds; sets `word`
  case "$1" in rpc:*) scheme=http ;; *) scheme="${1%:*}" ;; esac
  send "$scheme" "$2" "$3" "${1#*:}" "$4"
  case "$word,$status,$1" in ok,400,*) word=bad-request ;; ok,404,rpc:*) word=route ;; backend,*) word=ok ;; esac
  case "$code" in 35) [ "$word" = ok ] || word=not-tls ;; esac
  case "$word,$secured" in closed,*[1-9]*|unknown,*[1-9]*) word=ok ;; esac # a node need not speak HTTP
}
open_port() { # protocol, port, address, seconds; sets `word` and `found`
  connect "$2" "$3" "$4"
  [ "$word" = connected ] || return
  case "$1" in
    tls) read_certificate "$2" "$3" "$host" ;;
    rlpx*|stream) ! have curl || greet "$1" "$3" "$2" "$4" ;;
  esac
}
knock() { # protocol:port, address, seconds; sets `word` and `name`
  name="$host"; said=; found=
  case "$1,$(command -v curl)" in http*,?*|rpc:*,?*) ;; *) open_port "${1%:*}" "${1#*:}" "$2" "$3"; return ;; esac
  request "$1" "$name" "$2" "$3"
  # The host's route may lead to a node that is not ready, whereas the gateway itself answers for any other name.
  case "$1" in rpc:*) return ;; esac
  case "$word" in closed|silent|not-tls|bad-request) name="UNROUTED.${host#*.}"; request "$1" "$name" "$2" "$3" ;; esac
}
await_gateway() { # protocol:port, seconds
  while [ $(($(date +%s) - began)) -lt "$2" ]; do
    for address in $addresses; do
      knock "$1" "$address" 1
      case "$word" in ok|connected) return ;; esac
    done
    sleep 0.3 2>/dev/null || sleep 1
  done
}
test_port() { # protocol:port, address
  knock "$1" "$2" "$t"
  case "$word,${1%:*},$said" in
    ok,https,*'BEGIN CERTIFICATE'*) found=$(fingerprint) ;;
    ok,https,*) ! have openssl || shake_hands "${1#*:}" "$2" "$name" ;; # curl prints certificates from version 7.88
  esac
  say link "$host" "${1#*:}" "$2" "$word" "$name" "${found:--}"
}
test_link() {
  # shellcheck disable=SC2046 # the fields contain no spaces
  set -- $(printf '%s' "${1#+}" | tr / ' ')
  look_up "$1"
  [ -z "$addresses" ] || await_gateway "$3" "$2"
  shift 2
  started=0
  for one in "$@"; do
    for address in $addresses; do test_port "$one" "$address" & done
    started=$((started + 1))
    [ $((started % PORTS_AT_ONCE)) -ne 0 ] || wait
  done
  wait
}
[ -z "${PROBE_MACHINE:-}" ] || say machine "$PROBE_MACHINE"
[ -z "${PROBE_ADDRESS:-}" ] || say address "$PROBE_ADDRESS"
say search "$(sed -n 's/^search//p' /etc/resolv.conf 2>/dev/null)"
if [ -r /proc/net/route ]; then
  grep -qv '^Iface' /proc/net/route || say missing IPv4
  # the fourth column is the scope, which is 00 unless the address is loopback or link-local
  grep -qs '^[^ ]* [^ ]* [^ ]* 00 ' /proc/net/if_inet6 || say missing IPv6
fi
count=0
for target in "$@"; do
  case "$target" in @*) trace "$target" ;; +*) test_link "$target" ;; *) look "$target" ;; esac &
  count=$((count + 1))
  [ $((count % PARALLEL)) -eq 0 ] && wait
done
wait
say end "$count"
