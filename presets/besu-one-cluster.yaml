# yaml-language-server: $schema=../docs/preset.schema.json
#
# The smallest fault-tolerant Besu network: one organization, one Kubernetes cluster, no gateway, no DNS.
# Try it without a cluster:        bevel-tui deploy besu-one-cluster --sandbox
# Preview the deployment:          bevel-tui plan besu-one-cluster
# To use it, copy this file and change `context` (kubectl config get-contexts lists yours).
apiVersion: bevel-tui/v1
kind: Network
name: besu-one-cluster

platform:
  type: besu
  consensus: qbft        # validators vote on every block; four validators tolerate one failure
  block_period: 2        # for new networks: seconds between blocks
  empty_block_period: 10 # for new networks: seconds between empty blocks

gateway:
  type: none             # all nodes are in one cluster, so they need no gateway

clusters:
  - name: east
    context: bevel-east  # a context in your kubeconfig; bevel-tui never modifies that file
    # provider: aws      # aws, gcp, azure, minikube, kind, ...; by default, the volumes use
                         # the cluster's default StorageClass

organizations:
  - name: supplychain    # the first organization creates the network; its namespace is supplychain-bes
    cluster: east
    besu:
      validators: 4      # create the blocks
      members: 1         # applications connect to members
