# yaml-language-server: $schema=../docs/preset.schema.json
#
# A Fabric network over two Kubernetes clusters: the founding organization with the orderers in one, a second
# organization with its own CA and peer in the other. Each cluster has HAProxy Ingress as its gateway, which passes
# TLS through and routes by server name (SNI).
# Try it without a cluster:        bevel-tui deploy fabric-two-clusters --sandbox
# To use it, copy this file and change the contexts and domains.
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

# Once the gateways have addresses, the deployment shows the DNS records to create and waits for them to resolve.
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
      # The clusters exchange only public data: the orderers' CA certificate and this organization's MSP.
