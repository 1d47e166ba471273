# shellcheck shell=sh
# shellcheck disable=SC2317
direction=$1
shift
run() { "$@" || printf 'failed ' >&5; }
receive() {
  while read -r size && [ "$size" -ge 0 ] 2>/dev/null; do
    [ "$size" -gt 0 ] || return 0
    dd bs="$size" count=1 iflag=fullblock 2>/dev/null || return
  done
  printf 'cut ' >&5
}
consume() { "$@" && cat >/dev/null; }
copy() {
  if [ "$direction" = output ]; then
    run "$@" | run tee /dev/fd/4 >&3
  else
    run receive | run tee /dev/fd/4 | run consume "$@" >&3
  fi
}
exec 3>&1
receipt=$({ copy "$@" 4>&1 | run sha256sum; } 5>&1)
printf '[receipt %s]' "$receipt" >&2
