# yaml-language-server: $schema=../docs/preset.schema.json
#
# A Substrate network of three organizations in one Kubernetes cluster: four validators, three members and two IPFS
# nodes, no gateway, no DNS.
# Try it without a cluster:        bevel-tui deploy substrate-one-cluster --sandbox
# Preview the deployment:          bevel-tui plan substrate-one-cluster
# To use it, copy this file and change `context` (kubectl config get-contexts lists yours).
apiVersion: bevel-tui/v1
kind: Network
name: substrate-one-cluster

platform:
  type: substrate
  chain: inteli          # the chain's name; it is part of the genesis

gateway:
  type: none             # all nodes are in one cluster, so they need no gateway

clusters:
  - name: east
    context: bevel-east  # a context in your kubeconfig; bevel-tui never modifies that file

organizations:
  - name: oem            # the first organization creates the network; its namespace is oem-subs
    cluster: east
    substrate:
      validators: 2      # create the blocks; all other nodes first connect to the first validator
      members: 1         # applications connect to members; an organization with validators needs one
      ipfs: 1            # stores files; all other IPFS nodes connect to the first one
  - name: tierone
    cluster: east
    substrate:
      validators: 2      # four validators in total tolerate one failure
      members: 1
      ipfs: 1
  - name: tiertwo        # participates without running validators
    cluster: east
    substrate:
      members: 1
