# yaml-language-server: $schema=../docs/preset.schema.json
#
# The organizations and the channel of Fabric's test network over two clusters, for the chaincodes of fabric-samples.
# Many of them work only with the IDs Org1MSP and Org2MSP. A single orderer provides no fault tolerance.
# Try it without a cluster:        bevel-tui deploy fabric-test-network --sandbox
# To use it, copy this file and change the contexts and domains.
apiVersion: bevel-tui/v1
kind: Network
name: fabric-test-network

platform:
  type: fabric
  channels:
    - name: mychannel
      participants: [org1, org2]
      batch: {timeout: 500ms, max_messages: 500}

gateway:
  type: haproxy

clusters:
  - name: east
    context: bevel-east
    domain: east.example.test
  - name: west
    context: bevel-west
    domain: west.example.test

dns:
  mode: manual

organizations:
  - name: orderer
    cluster: east
    fabric:
      msp_id: OrdererMSP
      orderers: 1
      peers: 0
  - name: org1
    cluster: east
    fabric:
      msp_id: Org1MSP
      users:
        - name: user1
        - name: creator1
          attributes: {abac.creator: "true"} # for the asset-transfer-abac sample
  - name: org2
    cluster: west
    fabric:
      msp_id: Org2MSP
      users:
        - name: user1
