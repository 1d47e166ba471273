# shellcheck shell=sh
read_newest
# shellcheck disable=SC2046 # a list of addresses
wait_until_active 1 $(jq -r '.channel_group | (.groups.Orderer.groups[].values.Endpoints, .values.OrdererAddresses)
  | .value.addresses[]?' wanted.json)
