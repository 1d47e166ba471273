# yaml-language-server: $schema=../docs/preset.schema.json
#
# A Corda network (open source) over two Kubernetes clusters: the operator with doorman, network map, notary and a node
# of its own in one, a manufacturer in the other. Each cluster has Emissary-ingress as its gateway.
# Try it without any cluster:      bevel-tui deploy --preset corda-two-clusters --sandbox
# To make it yours, copy this file and change the contexts and domains.
apiVersion: bevel-tui/v1
kind: Network
name: corda-two-clusters

platform:
  type: corda

gateway:
  type: ambassador       # Emissary-ingress, the only gateway that supports Corda
  p2p_ports: 15010-15050 # every node gets one of these ports at its cluster's load balancer: open them in firewalls

clusters:
  - name: east
    context: bevel-east
    domain: east.example.test # names such as supplychain-nms.east.example.test must resolve to this cluster's gateway
  - name: west
    context: bevel-west
    domain: west.example.test # each cluster needs a domain of its own

# When the gateways have addresses, the deployment shows the DNS records to create, and continues when they resolve.
# Nodes register with their host names, so they start only after that.
dns:
  mode: manual

organizations:
  - name: supplychain    # runs the doorman and the network map; the other organizations get their certificates
    cluster: east
    corda:
      notaries: 1
      nodes: 1
  - name: manufacturer
    cluster: west
    subject: O=Manufacturer,OU=Manufacturer,L=47.38/8.54/Zurich,C=CH # the legal name of its first node
    corda:
      nodes: 1
