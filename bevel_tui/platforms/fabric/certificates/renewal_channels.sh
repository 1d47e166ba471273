# shellcheck shell=sh
set -u
cd /tmp || exit
say() { printf 'bevel-tui: %s\n' "$*"; }
orderer() { peer channel "$@" -o "$ORDERER_URL" -c "$CHANNEL_NAME" --tls --cafile "$PWD/roots.pem" >error 2>&1; }
decode() { configtxlator proto_decode --type "$1" --input "$2" --output "$3" 2>error; }
encode() { configtxlator proto_encode --type "$1" --input "$2" --output "$3" 2>error; }
read_configuration() {
  { cat /orderer/ca.crt; echo; } >roots.pem
  # shellcheck disable=SC2154 # find_orderer.sh sets it
  find_orderer 2>error || { [ -z "$responses" ] || echo "Error: $responses" >error; return 1; }
  mv config.json now.json
  jq --arg msp "$CORE_PEER_LOCALMSPID" --arg old "$OLD" --arg new "$NEW" --slurpfile lists "${LISTS:-/dev/null}" \
    "$CHANGE" now.json >wanted.json 2>error
}
as_wanted() { jq -en --slurpfile now now.json --slurpfile wanted wanted.json '$now == $wanted' >/dev/null; }
known() {
  [ -z "$NEW" ] || jq -e --arg new "$NEW" '[.. | strings] | any(. == $new)' wanted.json >/dev/null
}
update() {
  encode common.Config now.json now.pb && encode common.Config wanted.json wanted.pb &&
    configtxlator compute_update --channel_id "$channel" --original now.pb --updated wanted.pb --output delta.pb 2>error &&
    decode common.ConfigUpdate delta.pb delta.json &&
    jq --arg c "$channel" '{payload: {header: {channel_header: {channel_id: $c, type: 2}}, data: {config_update: .}}}' \
      delta.json >envelope.json 2>error &&
    encode common.Envelope envelope.json update.pb && orderer update -f update.pb
}
for channel in "$@"; do
  CHANNEL_NAME=$channel
  state=failed; end=$(($(date +%s) + PATIENCE))
  while [ "$state" = failed ] && [ "$(date +%s)" -lt "$end" ]; do
    if read_configuration; then
      if ! known; then state=unknown; elif as_wanted; then state="done"; else update; fi
    fi
    [ "$state" = failed ] && sleep 1
  done
  say channel "$channel" "$state" "$(grep . error | tail -n 1)"
  if [ -n "${LISTS:-}" ] && [ "$state" = "done" ]; then
    jq -r --arg msp "$CORE_PEER_LOCALMSPID" --arg c "$channel" \
      '[.. | objects | select(.name? == $msp) | .revocation_list[]?] | unique[] | "bevel-tui: list \($c) \(.)"' now.json
  fi
done
say end
