# yaml-language-server: $schema=../docs/preset.schema.json
#
# A small Fabric network for minikube, k3d, kind or Docker Desktop, with no load balancer or DNS.
# A single orderer provides no fault tolerance, and the volumes are only large enough for testing.
# Try it without a cluster:        bevel-tui deploy fabric-laptop --sandbox
# Deploy it to your cluster:       bevel-tui deploy fabric-laptop --context minikube
apiVersion: bevel-tui/v1
kind: Network
name: fabric-laptop

platform:
  type: fabric
  channels:
    - name: mychannel    # without `participants`, every organization that has peers joins
      batch: {timeout: 500ms, max_messages: 500}

gateway:
  type: none             # all nodes are in one cluster, so they need no gateway

pods:
  size: small

clusters:
  - name: east
    context: bevel-east  # a context in your kubeconfig; --context overrides it

organizations:
  - name: supplychain    # the first organization creates the network; its namespace is supplychain-net
    cluster: east
    fabric:
      orderers: 1
      peers: 1
  - name: carrier
    cluster: east
    fabric:
      peers: 1
