# yaml-language-server: $schema=../docs/preset.schema.json
#
# A Besu consortium of three organizations in three Kubernetes clusters behind Emissary-ingress; for a new network, we
# recommend a copy with the gateway haproxy. Each organization has two validators. Blocks need four of the six, so the
# ledger survives the loss of any one cluster. Only the nodes of this preset may connect.
# Try it without any cluster:      bevel-tui deploy --preset besu-consortium --sandbox
# To make it yours, copy this file and change the contexts and domains.
apiVersion: bevel-tui/v1
kind: Network
name: besu-consortium

platform:
  type: besu
  chain_id: 1337
  block_period: 2
  empty_block_period: 10 # for new networks: seconds between blocks without transactions
  node_allowlist: true

gateway:
  type: ambassador       # running networks keep Emissary-ingress; in a copy for a new network, set haproxy
  p2p_ports: 15010-15050 # every node gets one of these ports at its cluster's load balancer: open them in firewalls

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

dns:
  mode: manual

organizations:
  - name: supplychain    # the first organization creates the genesis
    cluster: east
    besu:
      validators: 2
      members: 1
  - name: carrier
    cluster: west
    besu:
      validators: 2
      members: 0
  - name: store
    cluster: north
    besu:
      validators: 2
      members: 0
