# shellcheck shell=sh
# shellcheck disable=SC1091 # Bevel's ConfigMap has the file
set -e
cd /work
# an organization outside the channel cannot read its configuration
is_leaving() { [ "${JOINS}" = false ] && [ "${MEMBER}" = "${CORE_PEER_LOCALMSPID}" ] && [ -z "${BATCH}${ORDERER_HOST}" ]; }
if is_leaving && [ "$(cat /handed/update_base64 2> /dev/null)" = none ]; then
  echo "Nothing to do: ${MEMBER} is not in ${CHANNEL_NAME}."
  echo none > update.base64
  exit 0
fi
if ! command -v jq > /dev/null; then
  . /scripts/package-manager.sh
  apt-get update --allow-releaseinfo-change
  install_packages "jq"
fi
orderer() { peer channel "$@" -o "${ORDERER_URL}" -c "${CHANNEL_NAME}" --tls --cafile "${PWD}/roots.pem"; }
decode() { configtxlator proto_decode --type "$1" --input "$2" --output "$3"; }
encode() { configtxlator proto_encode --type "$1" --input "$2" --output "$3"; }
for root in "${ORDERER_CA}" /crypto/msp/tlscacerts/* /roots/*/tls.crt; do
  [ ! -f "${root}" ] || { cat "${root}"; echo; }
done > roots.pem
ORDERERS="${ORDERER_URL} ${ORDERERS}"
