# shellcheck shell=sh
# shellcheck disable=SC2154 # waits.sh lists the consenters that were active before the update
echo "$((newest + 1)) ${active}" > awaited
wait_for_awaited
