# yaml-language-server: $schema=../docs/preset.schema.json
#
# A Fabric network over two Kubernetes clusters in which both organizations run orderers. The ordering service
# works as long as a majority of all orderers is running.
# Try it without a cluster:        bevel-tui deploy fabric-multi-orderer --sandbox
# To use it, copy this file and change the contexts and domains.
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

# Once the gateways have addresses, the deployment shows the DNS records to create and waits for them to resolve.
dns:
  mode: manual

organizations:
  # All five orderers form one Raft cluster, which tolerates the loss of any two.
  - name: supplychain
    cluster: east
    fabric:
      orderers: 3
      peers: 1
  # This organization's peers use its own orderers. It sends its MSP and orderer certificates to the founder and gets the
  # first block of each channel. Private keys stay in their cluster.
  - name: carrier
    cluster: west
    fabric:
      orderers: 2
      peers: 1
      users:
        - name: clerk
          attributes:
            department: trade
