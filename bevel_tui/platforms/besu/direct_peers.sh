# shellcheck shell=sh
# shellcheck disable=SC2018,SC2019 # names in Kubernetes are ASCII
# Prints a list of static peers in which the nodes of this namespace have the addresses of their Services.
# Kubernetes gives a container a variable for each Service of its namespace. Without one, a node keeps its public name.
list_direct_peers() { # file, the cluster's domain, the p2p port of the Services
  peers=$(cat "$1") || return
  domain=$(echo "$2" | sed 's/[.]/[.]/g')
  for release in $(echo "$peers" | grep -o "@[a-z0-9-]*[.]$domain:" | sed 's/^@//; s/[.].*//'); do
    address=$(printenv "$(echo "besu-node-$release-service-host" | tr a-z- A-Z_)") || continue
    case $address in *:*) address="[$address]" ;; esac
    peers=$(echo "$peers" | sed "s/@${release}[.]$domain:[0-9]*/@$address:$3/") || return
  done
  echo "$peers"
}
