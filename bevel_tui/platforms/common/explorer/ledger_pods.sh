# shellcheck shell=sh
# shellcheck disable=SC1007,SC2154 # `eval` sets `last`
say() { printf '@ %s %s\n' "$1" "$2"; tr -d '[:space:]' | fold -w 4000; printf '\n.\n'; }
send() { curl -s -m "${SECONDS_PER_CALL:-5}" -H 'Content-Type: application/json' -d @- "http://$1" | tr -d '[:space:]'; }
call() { printf '{"jsonrpc":"2.0","id":1,"method":"%s","params":%s}' "$2" "$3" | send "$1"; }
find() { grep -o "\"$1\":\"[^\"]*\"" | head -n 1 | cut -d '"' -f 4; }
greet() { :; }
choose_first() {
  next=$((newest + 1 - BLOCKS))
  [ "$next" -ge 0 ] || next=0
  if [ -n "$ENTRY" ]; then
    number=$ENTRY
    case $ENTRY in 0x*) number=$(number_of "$ENTRY") ;; esac
    [ -n "$number" ] || exit 0
    next=$((number))
    [ "$next" -le "$newest" ] || exit 0
    newest=$next
  elif [ -n "$SINCE" ]; then
    next=0 high=$((newest + 1))
    while [ "$next" -lt "$high" ]; do
      middle=$(((next + high) / 2))
      if [ "$(time_of "$middle")" -lt "$SINCE" ]; then next=$((middle + 1)); else high=$middle; fi
    done
  fi
}
follow_nodes() {
  next=$NEXT
  while :; do
    newest=-1 front= index=0
    for node in $NODES; do
      height=$(height_of "$node")
      eval "last=\${height_$index-unknown}"
      if [ "$height" != "$last" ]; then
        case $last in unknown | '') [ -z "$height" ] || greet "$node" "$index" ;; esac
        eval "height_$index=\$height"
        printf '%s' "$height" | say height "$index"
      fi
      [ -z "$height" ] || [ $((height)) -le "$newest" ] || { newest=$((height)); front=$node; }
      index=$((index + 1))
    done
    if [ -n "$front" ]; then
      [ -n "$next" ] || choose_first
      while [ "$next" -le "$newest" ] && print_block "$next"; do next=$((next + 1)); done
    fi
    [ "$FOLLOW" = 1 ] || exit 0
    sleep 1
  done
}
