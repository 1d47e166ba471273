# shellcheck shell=sh
# Besu looks up each static peer when it starts. If that fails, it dials 127.0.0.1 instead until it restarts.
# The wait has a limit, because the name of a peer that has left may never resolve again.
wait_for_peer_names() { # list of static peers, seconds
  command -v getent >/dev/null || return 0
  deadline=$(($(date +%s) + $2))
  for name in $(grep -o '@[A-Za-z0-9.-]*:' "$1" | tr -d '@:' | sort -u); do
    getent ahosts "$name" >/dev/null && continue
    echo "Waiting until the peer $name resolves."
    until getent ahosts "$name" >/dev/null; do
      if [ "$(date +%s)" -ge "$deadline" ]; then
        echo "Warning: the peer $name does not resolve. Besu will not dial it until this pod restarts."
        return 0
      fi
      sleep 1
    done
  done
}
