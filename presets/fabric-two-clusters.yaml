# yaml-language-server: $schema=../docs/preset.schema.json
#
# A Fabric network over two Kubernetes clusters: the founding organization with the orderers in one, a second
# organization with its own CA and peer in the other. Each cluster has a HAProxy at its edge; TLS goes through it
# untouched, by the server name that the client asks for.
# Try it without any cluster:      bevel-tui deploy --preset fabric-two-clusters --sandbox
# To make it yours, copy this file and change the contexts and domains.
apiVersion: bevel-tui/v1
kind: Network
name: fabric-two-clusters

platform:
  type: fabric
  channels:
    - name: allchannel
      participants: [supplychain, carrier]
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

# Once the gateways have addresses the run shows the records to create and goes on by itself when they answer.
dns:
  mode: manual

organizations:
  - name: supplychain
    cluster: east
    subject: O=Supplychain,L=51.50/-0.13/London,C=GB
    fabric:
      orderers: 3
      peers: 2
  - name: carrier
    cluster: west
    subject: O=Carrier,L=51.50/-0.13/London,C=GB
    fabric:
      peers: 1
      # Only public material crosses: the orderers' CA certificate this way, this organization's MSP the other.
