# shellcheck shell=sh
# shellcheck disable=SC2153,SC2154 # PEERS is in the environment, and the script that follows sets height
# Precedes follow_blocks.sh and find_block.sh.
set -u
peers=$PEERS
error() { sed -n 's/^Error: //p' "$HOME/$1.error" | tail -n 1 | cut -c 1-300; }
problem() {
  text=$(error "$1")
  jq -nc --arg channel "$1" --arg node "$CORE_PEER_ADDRESS" --arg text "${text:-the peer command failed}" \
    '{channel: $channel, node: $node, problem: $text}'
}
next_peer() {
  case $peers in *' '*) peers="${peers#* } ${peers%% *}" ;; esac
  export CORE_PEER_ADDRESS="${peers%% *}"
}
ask_height() { peer channel getinfo -c "$1" | sed -n 's/.*"height":\([0-9]*\).*/\1/p' | grep .; }
# an enforcer of NetworkPolicies refuses a new pod until it knows its address
height() { ask_height "$1" 2>/dev/null || { sleep 2; ask_height "$1" 2>"$HOME/$1.error"; }; }
tell_height() { printf '{"channel":"%s","node":"%s","height":%s}\n' "$1" "$CORE_PEER_ADDRESS" "$height"; }
fetch() { peer channel fetch "$2" "$HOME/$1.block" -c "$1" >"$HOME/$1.error" 2>&1; }
show() {
  configtxlator proto_decode --type common.Block --input "$HOME/$1.block" | jq -c --arg channel "$1" --argjson size "$LINE_TRANSACTIONS" "$SUMMARY"
}
export CORE_PEER_ADDRESS="${peers%% *}"
