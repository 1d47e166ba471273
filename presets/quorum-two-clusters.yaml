# yaml-language-server: $schema=../docs/preset.schema.json
#
# A GoQuorum network over two Kubernetes clusters behind Emissary-ingress; for a new network, we recommend a copy with
# the gateway haproxy. The founder and its validators are in one cluster, and a second organization in the other.
# Try it without any cluster:      bevel-tui deploy --preset quorum-two-clusters --sandbox
# To make it yours, copy this file and change the contexts and domains.
apiVersion: bevel-tui/v1
kind: Network
name: quorum-two-clusters

platform:
  type: quorum
  consensus: qbft
  chain_id: 1337
  network_id: 10

gateway:
  type: ambassador       # Emissary-ingress stays here for the networks that were deployed by this preset's name
  p2p_ports: 15010-15050 # every node gets one of these ports at its cluster's load balancer: open them in firewalls

clusters:
  - name: east
    context: bevel-east
    domain: east.example.test # names such as validator-0.east.example.test must lead to this cluster's gateway
  - name: west
    context: bevel-west
    domain: west.example.test # each cluster needs a domain of its own

# Once the gateways have addresses the run shows the records to create and goes on by itself when they answer.
dns:
  mode: manual

organizations:
  - name: supplychain    # founds the network
    cluster: east
    quorum:
      validators: 4
      members: 1
  - name: carrier        # joins with the genesis and the peers that the founder hands over
    cluster: west
    quorum:
      members: 1
