# shellcheck shell=sh
# ORDERERS lists the orderers to join, as name=admin address. CONSENTERS is empty unless the channel's consenters have
# changed, and then lists the addresses of its current and former orderers.
export CORE_PEER_MSPCONFIGPATH="${ADMIN_TLS_CERTS}/admin/msp"
STALL_SECONDS=120

admin() {
  tls="${ADMIN_TLS_CERTS}/${name}/tls"
  timeout 30 osnadmin channel "$@" --channelID "${CHANNEL_NAME}" -o "${admin_address}" \
    --ca-file "${tls}/ca.crt" --client-cert "${tls}/server.crt" --client-key "${tls}/server.key" > response 2>&1
}
has_status() { grep -q "^Status: $1" response; }
read_field() { sed 1d response | jq -r ".$1"; }
decode() { configtxlator proto_decode --type common.Block --input "$1" --output "$2"; }
read_genesis() { jq -r ".data.data[0].payload.data.config.channel_group.groups.Orderer | $1" genesis.json; }

# Print a trust anchor with the name and public key of root.pem, and new dates. OpenSSL refuses to certify an expired
# certificate, so the name passes through a request with a throwaway key.
extend_root() {
  openssl x509 -in root.pem -noout -pubkey > root.pub
  openssl ecparam -name prime256v1 -genkey -noout -out throwaway.key
  openssl x509 -in root.pem -signkey throwaway.key -days 1 -out throwaway.pem
  echo "basicConstraints = critical, CA:true" > extensions
  openssl x509 -in throwaway.pem -x509toreq -signkey throwaway.key | openssl x509 -req -force_pubkey root.pub \
    -CA throwaway.pem -CAkey throwaway.key -set_serial 1 -days 1 -extfile extensions
}

# A renewed CA keeps its name and key, so its root in block 0 still identifies it after that certificate has expired.
write_roots() {
  for root in $(read_genesis '.groups[].values.MSP.value.config.tls_root_certs[]'); do
    echo "${root}" | base64 -d > root.pem
    openssl x509 -in root.pem -noout -checkend 3600 > /dev/null || extend_root 2> /dev/null
    cat root.pem
    echo
  done > roots.pem
}

# Keep the highest configuration block in join.block, and list in $unknown the orderers that may have a later one.
ask_orderers() {
  unknown=""
  for address in ${CONSENTERS:-${founders}}; do
    if timeout 30 peer channel fetch config fetched.block --bestEffort -c "${CHANNEL_NAME}" -o "${address}" \
      --tls --cafile "${PWD}/roots.pem" > fetch.log 2>&1 && decode fetched.block fetched.json; then
      number=$(jq -r '.header.number // 0' fetched.json)
      echo "The latest configuration block of ${address} is block ${number}."
      if [ -z "${join_number}" ] || [ "${number}" -gt "${join_number}" ]; then
        mv fetched.block join.block
        join_number=${number}
      fi
    elif grep -q NOT_FOUND fetch.log; then
      echo "${address} does not serve channel ${CHANNEL_NAME}."
    else
      echo "${address} did not send a block: $(tail -n 1 fetch.log | sed 's/^Error: //')"
      unknown="${unknown} ${address}"
    fi
  done
}

# Followers serve no blocks, and an organization that has left is not asked, so either may still have the channel.
is_channel_absent() {
  [ -z "${unknown}${members}" ] || return 1
  for address in ${founders}; do
    case " ${CONSENTERS} " in *" ${address} "*) ;; *) return 1 ;; esac
  done
}

# An orderer that joins from block 0 starts Raft with that block's consenters. If they have changed, it would wait for
# orderers that are gone, or elect itself and write a second ledger.
choose_join_block() {
  base64 -d < "${GENESIS_FILE}/genesis.block.base64" > genesis.block && decode genesis.block genesis.json || exit 1
  founders=$(read_genesis '.values.ConsensusType.value.metadata.consenters[] | "\(.host):\(.port)"') || exit 1
  write_roots
  join_number=""
  for _ in 1 2 3 4; do
    ask_orderers
    [ -z "${join_number}" ] || return 0
    if [ -z "${CONSENTERS}" ] || is_channel_absent; then
      mv genesis.block join.block
      join_number=0
      return 0
    fi
    sleep 5
  done
  echo "Error: no orderer sent the latest configuration block of channel ${CHANNEL_NAME}, whose consenters have changed"
  exit 1
}

# An orderer that joined from a later block neither votes nor serves clients until it has all blocks up to that one.
wait_for_onboarding() {
  target=${join_number:+ of ${join_number}}
  height=""
  idle_seconds=0
  while [ "${idle_seconds}" -lt "${STALL_SECONDS}" ]; do
    admin list
    if has_status 200; then
      [ "$(read_field status)" = onboarding ] || return 0
      if [ "$(read_field height)" != "${height}" ]; then
        height=$(read_field height)
        idle_seconds=0
        echo "${name} is downloading channel ${CHANNEL_NAME}: block $((height > 0 ? height - 1 : 0))${target}"
      fi
    fi
    idle_seconds=$((idle_seconds + 1))
    sleep 1
  done
  cat response
  echo "Error: ${name} has stopped downloading channel ${CHANNEL_NAME} from the other orderers"
  return 1
}

select_orderer() {
  name=${1%%=*}
  admin_address=${1#*=}
}

members=""
newcomers=""
absent=""
for orderer in ${ORDERERS}; do
  select_orderer "${orderer}"
  for _ in $(seq 60); do
    admin list
    if has_status 200 || has_status 404; then break; fi
    sleep 1
  done
  if has_status 200; then
    echo "${name} already has channel ${CHANNEL_NAME}."
    members="${members} ${orderer}"
  elif has_status 404; then
    newcomers="${newcomers} ${orderer}"
  else
    cat response
    absent="${absent} ${name}"
  fi
done

[ -z "${newcomers}" ] || choose_join_block
for orderer in ${newcomers}; do
  select_orderer "${orderer}"
  echo "Joining ${name} to channel ${CHANNEL_NAME} with block ${join_number}."
  admin join --config-block join.block
  cat response
  if has_status 201; then members="${members} ${orderer}"; else absent="${absent} ${name}"; fi
done

for orderer in ${members}; do
  select_orderer "${orderer}"
  wait_for_onboarding || exit 1
done
[ -z "${absent}" ] || { echo "Error: these orderers are not in channel ${CHANNEL_NAME}:${absent}"; exit 1; }
