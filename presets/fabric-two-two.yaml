# yaml-language-server: $schema=../docs/preset.schema.json
#
# A Fabric 2.2 network in one Kubernetes cluster. Fabric 2.2 starts with a system channel: the genesis Job creates its
# first block, the orderers start from that block, and an administrator creates the channel with a transaction.
# Try it without a cluster:        bevel-tui deploy fabric-two-two --sandbox
# To use it, copy this file and change the context and the organizations. For a new network, use Fabric 2.5.
apiVersion: bevel-tui/v1
kind: Network
name: fabric-two-two

platform:
  type: fabric
  version: 2.2.2
  channels:
    - name: allchannel
      # In 2.2 one participant creates a channel, and all others join it. With several channels, the first one must
      # include every organization that is in any channel.
      participants: [supplychain, carrier]
      creator: carrier

gateway:
  type: none                       # everything stays inside the cluster

clusters:
  - name: east
    context: bevel-east

organizations:
  - name: supplychain
    cluster: east
    fabric:
      orderers: 3
      peers: 2
  - name: carrier
    cluster: east
    fabric:
      peers: 1
