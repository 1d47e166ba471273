# yaml-language-server: $schema=../docs/preset.schema.json
#
# A small Besu network for minikube, k3d, kind or Docker Desktop, with no load balancer or DNS.
# A single validator provides no fault tolerance, and the volumes are only large enough for testing.
# Try it without a cluster:        bevel-tui deploy besu-laptop --sandbox
# Deploy it to your cluster:       bevel-tui deploy besu-laptop --context minikube
apiVersion: bevel-tui/v1
kind: Network
name: besu-laptop

platform:
  type: besu
  consensus: qbft
  block_period: 2        # seconds between blocks
  empty_block_period: 10 # seconds between empty blocks

gateway:
  type: none             # all nodes are in one cluster, so they need no gateway

pods:
  size: small

clusters:
  - name: east
    context: bevel-east  # a context in your kubeconfig; --context overrides it

organizations:
  - name: supplychain    # the first organization creates the network; its namespace is supplychain-bes
    cluster: east
    besu:
      validators: 1      # creates the blocks
      members: 1         # applications connect to members
