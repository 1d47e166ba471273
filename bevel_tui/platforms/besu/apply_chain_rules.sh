# shellcheck shell=sh
# Gives Besu a copy of the genesis with the changes of the chain's rules. chain_rules.py explains the two phases.
# The caller must start Besu with exec, so that Besu has the id of this shell.
apply_chain_rules() { # entries without and with the latest change, time of its withdrawal, genesis, confirmation, data folder, copy
  withdraw_at=$3 confirmation=$5 mark=$6/rules-confirmed-$3
  started_with=$(judge_latest_change)
  if [ "$started_with" = apply ]; then entries=$2; else entries=$1; fi
  sed "0,/\"config\" *: *{/s//&$entries/" "$4" >"$7" && grep -Fq "{$entries" "$7" || return
  export BESU_GENESIS_FILE="$7"
  (
    until [ -e "$mark" ] && [ "$started_with" = apply ]; do
      sleep 2
      if [ "$(judge_latest_change)" != "$started_with" ]; then
        echo "Besu restarts, because the latest change of the chain's rules was confirmed late or not at all."
        kill "${$}" || exit # Kubernetes would turn two dollar signs into one
      fi
    done
  ) &
}

# The mark in the volume keeps a confirmed change if its Secret is lost.
judge_latest_change() {
  if [ -e "$confirmation" ]; then touch "$mark"; fi
  if [ -e "$confirmation" ] || [ -e "$mark" ] || [ "$(date +%s)" -lt "$withdraw_at" ]; then echo apply; else echo omit; fi
}
