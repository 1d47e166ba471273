# shellcheck shell=sh
# Prints the CA's identities, its valid certificates, and the certificates in the organization's Secrets.
set -u
say() { printf 'bevel-tui: %s\n' "$*"; }
say_certificates() { # kind, files
  kind=$1
  shift
  for file in "$@"; do
    [ ! -f "$file" ] || say "$kind" "$(grep -v -e ----- "$file" | tr -d '\r\n')"
  done
}
client() {
  fabric-ca-client "$@" >"$HOME/answer" 2>"$HOME/error" && return
  say refused "$(grep . "$HOME/error" | tail -n 1 | cut -c 1-300)"
  exit 0
}
export FABRIC_CA_CLIENT_HOME="$HOME/client" FABRIC_CA_CLIENT_TLS_CERTFILES="$KEYS/ca.crt"
FABRIC_CA_CLIENT_URL=https://$CA_ADMIN:$(cat "$KEYS/password")@$CA_ADDRESS
export FABRIC_CA_CLIENT_URL
client enroll --myhost list-certs-job-0
export FABRIC_CA_CLIENT_URL="https://$CA_ADDRESS"
client identity list
sed -n 's/^Name: \(.*\), Type: .*/bevel-tui: identity \1/p' "$HOME/answer"
[ ! -f "$KEYS/revoked" ] || sed 's/^/bevel-tui: revoked /' "$KEYS/revoked"
client certificate list --notrevoked --notexpired --store "$HOME/issued"
say_certificates issued "$HOME"/issued/*.pem "$HOME"/issued/.*.pem
say_certificates held "$KEYS"/held/*
say count "$(grep -c '^Certificate:' "$HOME/answer")"
