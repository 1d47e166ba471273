# shellcheck shell=sh disable=SC2034,SC2154 # the functions of ledger_pods come first, and share variables with these
set -u
block() { call "$front" eth_getBlockByNumber "[\"$(printf '0x%x' "$1")\",$2]"; }
height_of() { call "$1" eth_blockNumber '[]' | find result; }
greet() { call "$1" "$IDENTITY" '[]' | say node "$2"; }
time_of() { echo $(($(block "$1" false | find timestamp))); }
number_of() {
  number=$(call "$front" eth_getBlockByHash "[\"$1\",false]" | find number)
  [ -n "$number" ] || number=$(call "$front" eth_getTransactionByHash "[\"$1\"]" | find blockNumber)
  echo "$number"
}
print_receipts() {
  printf '[%s]' "${requests#,}" | send "$front" | say receipts "$1"
  requests='' count=0
}
print_block() (
  SECONDS_PER_CALL=30
  say front "$front" </dev/null
  answer=$(block "$1" true)
  case $answer in *'"result":{'*) ;; *) printf '%s' "$answer" | say failure "$1"; exit 1 ;; esac
  requests='' count=0
  for hash in $(printf '%s' "$answer" | grep -o '"hash":"0x[0-9a-fA-F]*"' | cut -d '"' -f 4); do
    requests="$requests,{\"jsonrpc\":\"2.0\",\"id\":1,\"method\":\"eth_getTransactionReceipt\",\"params\":[\"$hash\"]}"
    count=$((count + 1))
    [ "$count" -lt "$BATCH" ] || print_receipts "$1"
  done
  [ "$count" = 0 ] || print_receipts "$1"
  printf '%s' "$answer" | say block "$1"
)
follow_nodes
