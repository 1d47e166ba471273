# yaml-language-server: $schema=../docs/preset.schema.json
#
# A Fabric 2.2 network in one Kubernetes cluster. Fabric 2.2 begins with a system channel: the genesis Job creates its
# first block, the orderers start from that block, and an administrator creates the channel with a transaction.
# Try it without any cluster:      bevel-tui deploy --preset fabric-two-two --sandbox
# To make it yours, copy this file and change context and organizations. For a new network, use Fabric 2.5.
apiVersion: bevel-tui/v1
kind: Network
name: fabric-two-two

platform:
  type: fabric
  version: 2.2.2
  channels:
    - name: allchannel
      # In 2.2 one participant creates a channel, and all others join it. With several channels, the first one must
      # have all organizations that are in any of them.
      participants: [supplychain, carrier]
      creator: carrier

gateway:
  type: none                       # everything stays inside the one cluster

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
