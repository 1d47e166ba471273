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
# an election, or a restart of the only orderer within reach, takes a few seconds
deadline=$(($(date +%s) + 15))
until find_orderer; do
  if [ "$(date +%s)" -lt "${deadline}" ]; then
    sleep 1
  elif [ "${IS_OPTIONAL}" = true ]; then
    echo "${MEMBER} reaches no orderer of ${CHANNEL_NAME}, so the others remove its endpoints together with its orderers."
    echo none > update.base64
    exit 0
  else
    # shellcheck disable=SC2154 # find_orderer.sh sets it
    echo "Error: no orderer of channel ${CHANNEL_NAME} responds with a leader: ${responses}"
    exit 1
  fi
done
