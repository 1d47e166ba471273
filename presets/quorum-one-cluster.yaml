# yaml-language-server: $schema=../docs/preset.schema.json
#
# The smallest useful GoQuorum network: one organization, one Kubernetes cluster, no gateway, no DNS.
# Try it without a cluster:        bevel-tui deploy quorum-one-cluster --sandbox
# Preview the deployment:          bevel-tui plan quorum-one-cluster
# To use it, copy this file and change `context` (kubectl config get-contexts lists yours).
apiVersion: bevel-tui/v1
kind: Network
name: quorum-one-cluster

platform:
  type: quorum
  consensus: qbft        # validators vote on every block; four validators tolerate one failure
  block_period: 10       # seconds between blocks; without transactions, one block a minute

gateway:
  type: none             # all nodes are in one cluster, so they need no gateway

clusters:
  - name: east
    context: bevel-east  # a context in your kubeconfig; bevel-tui never modifies that file
    # provider: aws      # aws, gcp, azure, minikube, kind, ...; by default, the volumes use
                         # the cluster's default StorageClass

organizations:
  - name: supplychain    # the first organization creates the network; its namespace is supplychain-quo
    cluster: east
    quorum:
      validators: 4      # create the blocks: validator-0 to validator-3
      members: 1         # applications connect to members
