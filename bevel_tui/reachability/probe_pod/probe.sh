# shellcheck shell=sh
say() { printf '%s %s\n' 'MARK' "$*"; }
have() { command -v "$1" >/dev/null 2>&1; }
t="${PROBE_TIMEOUT:-5}"
# musl and busybox skip the search list for a name with enough dots, so a Service's name gets the cluster domain here
services=$(sed -n 's/^search.* \(svc[.][^ ]*\).*/\1/p' /etc/resolv.conf 2>/dev/null)
resolve() {
  case "$1" in *.svc) set -- "${1%.svc}.${services:-svc}" ;; esac
  if have getent; then getent ahosts "$1" | cut -d ' ' -f 1
  else nslookup "$1" 2>/dev/null | sed -n '/^Name:/,$s/^Address[^:]*: *\([0-9a-fA-F.:]*\).*/\1/p'
  fi | sort -u
}
whole() { case "$1" in *:*) printf '[%s]:%s' "$1" "$2" ;; *) printf '%s:%s' "$1" "$2" ;; esac; }
connect() {
  ms=-
  if have nc && nc -h 2>&1 | grep -q -e '-z'; then
    said=$(LC_ALL=C nc -w "$t" -vz "$2" "$1" 2>&1) && word=open || case "$said" in
      *refused*) word=refused ;;
      *'timed out'*|*'in progress'*|'') word=timeout ;;
      *) word=unreachable ;;
    esac
  else
    # curl stays connected until its time is over, so the first try is short
    for most in 0.5 "$t"; do
      said=$(LC_ALL=C curl -sS -g -o /dev/null --connect-timeout "$most" -m "$most" -w ' %{time_connect}' \
        "telnet://$(whole "$2" "$1")" </dev/null 2>&1)
      code=$?
      took="${said##* }"
      case "$code,$took" in 28,*[1-9]*) break ;; 28,*) ;; *) break ;; esac
    done
    case "$took" in
      *[1-9]*) word=open; ms=$(printf '%s' "$took" | awk '{ printf "%.0f", $1 * 1000 }') ;;
      *) case "$code,$said" in 28,*) word=timeout ;; 7,*nreachable*) word=unreachable ;; 7,*) word=refused ;;
           *) word=unreachable ;; esac ;;
    esac
  fi
  say tcp "$3" "$1" "$2" "$word" "$ms"
}
certificate() {
  if ! have openssl; then say tls "$3" "$1" "$2" unknown -; return; fi
  shown=$(timeout "$((t + 1))" openssl s_client -connect "$(whole "$2" "$1")" -servername "$3" </dev/null 2>/dev/null)
  code=$?
  found=$(printf '%s\n' "$shown" | openssl x509 -noout -fingerprint -sha256 2>/dev/null \
    | sed 's/.*=//; s/://g' | tr A-F a-f)
  if [ -n "$found" ]; then say tls "$3" "$1" "$2" served "$found"; return; fi
  # GNU timeout ends with 124, busybox with the signal's 143
  case "$code" in 124|137|143) say tls "$3" "$1" "$2" timeout - ;; *) say tls "$3" "$1" "$2" closed - ;; esac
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
look() {
  host="${1%%/*}"
  addresses=$(resolve "$host")
  say name "$host" "$(printf '%s' "${addresses:--}" | tr '\n' ',')"
  rest="$1"
  while [ "$rest" != "${rest#*/}" ]; do
    rest="${rest#*/}"
    one="${rest%%/*}"
    for address in $addresses; do
      case "$one" in
        tcp:*) connect "${one#tcp:}" "$address" "$host" ;;
        tls:*) certificate "${one#tls:}" "$address" "$host" ;;
        *) ask "${one#*:}" "$address" "$host" "${one%%:*}" ;;
      esac
    done
  done
}
count=0
for target in "$@"; do
  look "$target" &
  count=$((count + 1))
  [ $((count % PARALLEL)) -eq 0 ] && wait
done
wait
say end "$count"
