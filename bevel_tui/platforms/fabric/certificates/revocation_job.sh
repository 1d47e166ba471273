# shellcheck shell=sh
# Revokes certificates at the CA, and prints them. Each argument is a task.
set -u
say() { printf 'bevel-tui: %s\n' "$*"; }
try() { fabric-ca-client "$@" >"$HOME/answer" 2>"$HOME/error"; }
refuse() { say refused "$1"; say end; exit; }
client() { # other lines of the client's errors repeat the request with its password
  try "$@" || refuse "$(grep -e '^Error' -e 'dial tcp' "$HOME/error" | tail -n 1 | cut -c 1-300)"
}
revoke() { # the options that select certificates. Their holder can get a further one until the last is revoked
  for _ in 1 2 3 4 5; do
    client certificate list --notrevoked "$@"
    serials=$(sed -n 's/^ *Serial Number: .*(0x\([0-9a-f]*\))$/\1/p' "$HOME/answer")
    [ -n "$serials" ] || break
    for serial in $serials; do client revoke --revoke.aki "$AUTHORITY" --revoke.serial "$serial"; done
  done
  [ -z "$serials" ] || refuse "somebody keeps requesting certificates for $2"
  rm -rf "$HOME/issued"
  client certificate list --store "$HOME/issued" "$@"
  unread=$(grep -c '^Certificate:' "$HOME/answer")
  for file in "$HOME"/issued/*.pem "$HOME"/issued/.*.pem; do
    [ -f "$file" ] || continue
    say issued "$(grep -v -e ----- "$file" | tr -d '\r\n')"
    unread=$((unread - 1))
  done
  [ "$unread" = 0 ] || refuse "the list of the certificates for $2 is incomplete"
}
reset_user() { # identity, attributes as JSON
  if ! try identity list --id "$1"; then # the CA has lost its database
    try affiliation add "$AFFILIATION"
    client identity add "$1" --type client --affiliation "$AFFILIATION"
  fi
  password=$(cat "$PASSWORDS/user.${1%@*}" 2>/dev/null) || password=$1-pw # that of an open organization
  client identity modify "$1" --json "{\"type\": \"client\", \"secret\": \"$password\", \"attrs\": $2}"
}

export FABRIC_CA_CLIENT_HOME="$HOME/client" FABRIC_CA_CLIENT_TLS_CERTFILES="$KEYS/ca.crt" FABRIC_CA_CLIENT_URL="https://$CA_ADDRESS"
for _ in $(seq 30); do # the CA may just have started
  try getcainfo && break
  sleep 2
done
if [ -s "$KEYS/password" ]; then
  FABRIC_CA_CLIENT_URL=https://$CA_ADMIN:$(cat "$KEYS/password")@$CA_ADDRESS
  client enroll --myhost revoke-certs-job-0
  FABRIC_CA_CLIENT_URL=https://$CA_ADDRESS
else # no Secret of an open organization has that password, but its own administrator may manage users
  mkdir -p "$HOME/client/msp/signcerts" "$HOME/client/msp/keystore"
  cp "$KEYS/admin.crt" "$HOME/client/msp/signcerts/cert.pem"
  cp "$KEYS/admin.key" "$HOME/client/msp/keystore/key.pem"
fi
for task in "$@"; do
  subject=${task#* }
  case $task in
    user*) reset_user "${subject%% *}" "${subject#* }" && revoke --id "${subject%% *}" ;;
    identity*) client revoke --revoke.name "$subject" && revoke --id "$subject" ;;
    certificate*) revoke --serial "$subject" ;;
  esac
done
say end
