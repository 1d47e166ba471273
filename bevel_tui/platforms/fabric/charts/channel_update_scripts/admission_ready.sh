# shellcheck shell=sh
# From now on, the newcomer gets all blocks and may have to sign a rollback.
trust_orderers wanted.json
# shellcheck disable=SC2086 # a list of addresses
wait_until_reached ${ORDERER_ADDRESSES}
