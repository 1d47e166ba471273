# yaml-language-server: $schema=../docs/preset.schema.json
#
# A Substrate network over two Kubernetes clusters: the founder in one, and a second organization in the other.
# Each organization generates its keys in its own cluster, sends the public keys to the founder, and receives the genesis.
# Each cluster has Emissary-ingress as its gateway.
# Try it without a cluster:        bevel-tui deploy substrate-two-clusters --sandbox
# To use it, copy this file and change the contexts and domains.
apiVersion: bevel-tui/v1
kind: Network
name: substrate-two-clusters

platform:
  type: substrate
  chain: inteli

gateway:
  type: ambassador       # Emissary-ingress, the only gateway that supports Substrate
  p2p_ports: 15010-15050 # each node gets one of these ports on its load balancer; open them in your firewall

clusters:
  - name: east
    context: bevel-east
    domain: east.example.test # names such as oem-validator-1-node-substrate-node-0.east.example.test point to its gateway
  - name: west
    context: bevel-west
    domain: west.example.test # each cluster needs its own domain

# Once the gateways have addresses, the deployment shows the DNS records to create and waits for them to resolve.
dns:
  mode: manual

organizations:
  - name: oem            # the first organization creates the network
    cluster: east
    substrate:
      validators: 2
      members: 1
      ipfs: 2            # both in one cluster: IPFS nodes advertise names that resolve only in that cluster
  - name: tierone        # its validators' keys stay in its own cluster
    cluster: west
    substrate:
      validators: 2
      members: 1
