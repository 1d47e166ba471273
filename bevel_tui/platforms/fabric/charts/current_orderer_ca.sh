# shellcheck shell=sh
# A peer without a ledger only trusts the orderers' CA certificate in block 0, which may have expired since.
# The override hides the channels' own certificates, so a peer that has a ledger starts without it.
trust_current_orderer_ca() { # the orderer's address, its CA certificate, the folder with the peer's channels
  [ -s "$2" ] && [ -z "$(ls "$3" 2>/dev/null)" ] || return 0
  sed -i "s|^ *addressOverrides: *$|& [{from: '$1', to: '$1', caCertsFile: '$2'}]|" "$FABRIC_CFG_PATH/core.yaml"
}
