# yaml-language-server: $schema=../docs/preset.schema.json
#
# A Substrate network over two Kubernetes clusters: the founder in one, and a second organization in the other.
# Each organization generates its keys in its own cluster, sends the public keys to the founder, and receives the genesis.
# Each cluster has Emissary-ingress as its gateway.
# Try it without any cluster:      bevel-tui deploy --preset substrate-two-clusters --sandbox
# To make it yours, copy this file and change the contexts and domains.
apiVersion: bevel-tui/v1
kind: Network
name: substrate-two-clusters

platform:
  type: substrate
  chain: inteli

gateway:
  type: ambassador       # Emissary-ingress, the only gateway that supports Substrate
  p2p_ports: 15010-15050 # every node gets one of these ports at its cluster's load balancer: open them in firewalls

clusters:
  - name: east
    context: bevel-east
    domain: east.example.test # names such as oem-validator-1-node-substrate-node-0.east.example.test point to its gateway
  - name: west
    context: bevel-west
    domain: west.example.test # each cluster needs a domain of its own

# When the gateways have addresses, the deployment shows the DNS records to create, and continues when they resolve.
dns:
  mode: manual

organizations:
  - name: oem            # the first organization creates the network
    cluster: east
    substrate:
      validators: 2
      members: 1
      ipfs: 2            # both in one cluster: IPFS nodes announce names that resolve only there
  - name: tierone        # its validators' keys stay in its own cluster
    cluster: west
    substrate:
      validators: 2
      members: 1
