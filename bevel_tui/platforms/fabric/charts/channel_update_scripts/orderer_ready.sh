# shellcheck shell=sh
# shellcheck disable=SC2086,SC2154 # lists of addresses, which waits.sh and settle.sh share
wait_until_reached "${SUBJECT}"
if [ -n "${ORDERER_ADMIN}" ] && ! is_consenter; then wait_for_follower; fi
staying=""
for address in $(list_consenters config.json); do
  # an orderer may be leaving because it is broken
  case " ${LEAVING} " in *" ${address%%.*} "*) ;; *) staying="${staying} ${address}" ;; esac
done
read_newest
wait_for_all ${staying}
is_consenter || active="${active} ${SUBJECT}"
