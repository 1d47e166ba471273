# shellcheck shell=sh
# shellcheck disable=SC2154 # ledger_pods.sh sets `front`
set -u
height_of() { call "$1" chain_getHeader '[]' | find number; }
hash_of() { call "$front" chain_getBlockHash "[$1]" | find result; }
number_of() { call "$front" chain_getHeader "[\"$1\"]" | find number; }
# the time that a block's first transaction sets: milliseconds in six bytes, the lowest first
time_of() {
  stamp=$(call "$front" chain_getBlock "[\"$(hash_of "$1")\"]" |
    sed -n 's/.*"0x2804..000b\(..\)\(..\)\(..\)\(..\)\(..\)\(..\)".*/0x\6\5\4\3\2\1/p')
  echo $((${stamp:-0} / 1000))
}
print_block() {
  hash=$(hash_of "$1")
  answer=$(call "$front" chain_getBlock "[\"$hash\"]")
  case $answer in *'"extrinsics":'*) ;; *) return 1 ;; esac
  printf '%s' "$answer" | say block "$hash"
}
follow_nodes
