# shellcheck shell=sh
# $1: the number or the hash of a block, or the id of a transaction.
ask() { peer chaincode query -C "$1" -n qscc -c "{\"Args\":[\"$2\",\"$1\",\"$3\"]}" 2>"$HOME/$1.error" | head -c -1 >"$HOME/$1.block"; }
for channel in $CHANNELS; do
  for _ in $PEERS; do
    height=$(height "$channel")
    [ -z "$height" ] || break
    problem "$channel"; next_peer
  done
  [ -n "$height" ] || continue
  tell_height "$channel"
  rm -f "$HOME/$channel.block"
  case $1 in
    *[!0-9]* | ????????????????????*) ask "$channel" GetBlockByTxID "$1" ;;
    *) [ "$1" -lt "$height" ] && fetch "$channel" "$1" ;;
  esac
  if [ -s "$HOME/$channel.block" ]; then show "$channel"; exit 0; fi
done
[ "${#1}" = 64 ] || exit 0
# the peer command cannot send the hash of a block, which is binary
for channel in $CHANNELS; do
  number=$(height "$channel"); last=$((${number:-0} - SEARCHED))
  while [ "${number:-0}" -gt 0 ] && [ "$number" -gt "$last" ]; do
    number=$((number - 1))
    fetch "$channel" "$number" && show "$channel"
  done
done
