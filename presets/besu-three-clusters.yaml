# yaml-language-server: $schema=../docs/preset.schema.json
#
# A Besu network over three Kubernetes clusters that keeps accepting transactions if any one of them is lost. It has
# the nodes that the wizard proposes for three clusters.
# Try it without a cluster:        bevel-tui deploy besu-three-clusters --sandbox
# To use it, copy this file and change the contexts and domains.
apiVersion: bevel-tui/v1
kind: Network
name: besu-three-clusters

platform:
  type: besu
  block_period: 2        # seconds between blocks
  empty_block_period: 10 # seconds between empty blocks

gateway:
  type: haproxy
  p2p_ports: 15010-15050 # each node gets one of these ports on its load balancer; open them in your firewall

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

# A block needs four of the six validators. With four or five validators, one cluster would have too many of them.
organizations:
  - name: supplychain
    cluster: east
    besu:
      validators: 2
      members: 1
  - name: carrier
    cluster: west
    besu:
      validators: 2
      members: 1
  - name: manufacturer
    cluster: north
    besu:
      validators: 2
      members: 1
