# yaml-language-server: $schema=../docs/preset.schema.json
#
# A Fabric network over two Kubernetes clusters in which both organizations order: none of them can stop the ordering
# service of the other alone, as long as a majority of all orderers runs.
# Try it without any cluster:      bevel-tui deploy --preset fabric-multi-orderer --sandbox
# To make it yours, copy this file and change the contexts and domains.
apiVersion: bevel-tui/v1
kind: Network
name: fabric-multi-orderer

platform:
  type: fabric
  channels:
    - name: allchannel
      batch: {timeout: 500ms, max_messages: 500} # for new networks; Bevel cuts blocks after 2s or 10 transactions
    - name: audit
      participants: [supplychain]
      batch: {timeout: 500ms, max_messages: 500} # for new networks

gateway:
  type: haproxy

clusters:
  - name: east
    context: bevel-east
    domain: east.example.test
  - name: west
    context: bevel-west
    domain: west.example.test

# Once the gateways have addresses the run shows the records to create and goes on by itself when they answer.
dns:
  mode: manual

organizations:
  # All orderers are one raft cluster: 3 here and 2 there stand the loss of any two.
  - name: supplychain
    cluster: east
    fabric:
      orderers: 3
      peers: 1
  # Its peers use its own orderers. Only the orderers' certificates and the organization's MSP cross, and the first
  # block of each channel comes back; keys stay.
  - name: carrier
    cluster: west
    fabric:
      orderers: 2
      peers: 1
      users:
        - name: clerk
          attributes:
            department: trade
