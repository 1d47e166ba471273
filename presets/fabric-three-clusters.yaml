# yaml-language-server: $schema=../docs/preset.schema.json
#
# A Fabric network over three Kubernetes clusters that keeps accepting transactions if any one of them is lost. It is
# what the wizard proposes for three clusters.
# Try it without a cluster:        bevel-tui deploy fabric-three-clusters --sandbox
# To use it, copy this file and change the contexts and domains.
apiVersion: bevel-tui/v1
kind: Network
name: fabric-three-clusters

platform:
  type: fabric
  channels:
    - name: allchannel
      batch: {timeout: 500ms, max_messages: 500} # for new networks; Bevel cuts blocks after 2s or 10 transactions

gateway:
  type: haproxy

clusters:
  - name: east
    context: bevel-east
    domain: east.example.test
  - name: west
    context: bevel-west
    domain: west.example.test
  - name: north
    context: bevel-north
    domain: north.example.test

# Once the gateways have addresses, the deployment shows the DNS records to create and waits for them to resolve.
dns:
  mode: manual

# Ordering needs two of the three orderers, and endorsement needs two of the three organizations.
organizations:
  - name: supplychain
    cluster: east
    fabric:
      orderers: 1
      peers: 1
  - name: carrier
    cluster: west
    fabric:
      orderers: 1
      peers: 1
  - name: manufacturer
    cluster: north
    fabric:
      orderers: 1
      peers: 1
