# shellcheck shell=sh
read_newest
# shellcheck disable=SC2046 # a list of addresses
wait_for_quorum $(list_consenters wanted.json)
