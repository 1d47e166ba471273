# yaml-language-server: $schema=../docs/preset.schema.json
#
# A Fabric network in one Kubernetes cluster: two organizations with a peer each, three orderers and one
# channel. HAProxy Ingress exposes the nodes; use `type: none` if no client outside the cluster needs them.
# Try it without a cluster:        bevel-tui deploy fabric-one-cluster --sandbox
# To use it, copy this file and change `context` and `domain`.
apiVersion: bevel-tui/v1
kind: Network
name: fabric-one-cluster

platform:
  type: fabric
  channels:
    - name: allchannel   # without `participants`, every organization that has peers joins
      batch: {timeout: 500ms, max_messages: 500} # for new networks; Bevel cuts blocks after 2s or 10 transactions

gateway:
  type: haproxy          # passes TLS through to peers and orderers, as Fabric requires

clusters:
  - name: east
    context: bevel-east
    domain: east.example.test # names such as peer0.carrier-net.east.example.test must resolve to the gateway

# This preset lets external-dns (https://kubernetes-sigs.github.io/external-dns) create the DNS records by
# annotating the gateway's Service. external-dns must already be running in the cluster, with permission to update
# the zone. The sandbox simulates it. Set `mode: manual` to create the records yourself.
dns:
  mode: external-dns

organizations:
  - name: supplychain    # the first organization creates the network and runs the orderers
    cluster: east        # namespace supplychain-net
    subject: O=Supplychain,L=51.50/-0.13/London,C=GB
    fabric:
      orderers: 3        # use an odd number; three orderers tolerate one failure
      peers: 1
  - name: carrier
    cluster: east
    subject: O=Carrier,L=51.50/-0.13/London,C=GB
    fabric:
      peers: 1
