# yaml-language-server: $schema=../docs/preset.schema.json
#
# A Corda Enterprise network over two Kubernetes clusters: the operator with the network manager (CENM), a notary and the
# network map in one, a manufacturer in the other. Each cluster has Emissary-ingress as its gateway.
# Try it without any cluster:      bevel-tui deploy --preset corda-enterprise-two-clusters --sandbox
# To make it yours, copy this file and change contexts and domains. R3's images need a licence: set their registry.
apiVersion: bevel-tui/v1
kind: Network
name: corda-enterprise-two-clusters

platform:
  type: corda-enterprise
  images: corda          # registry and path of R3's images, such as registry.example.com/corda

# registry:              # the login for that registry; all pods use it
#   server: registry.example.com
#   username: {env: REGISTRY_USER}
#   password: {env: REGISTRY_PASSWORD}

gateway:
  type: ambassador       # Emissary-ingress, the only gateway that supports Corda
  p2p_ports: 15010-15050 # every node gets one of these ports at its cluster's load balancer: open them in firewalls

clusters:
  - name: east
    context: bevel-east
    domain: east.example.test # names such as cenm-nms.east.example.test must resolve to this cluster's gateway
  - name: west
    context: bevel-west
    domain: west.example.test # each cluster needs a domain of its own

# When the gateways have addresses, the deployment shows the DNS records to create, and continues when they resolve.
# Nodes register with their host names, so they start only after that.
dns:
  mode: manual

organizations:
  - name: supplychain    # runs the network manager; the other organizations get its root certificates
    cluster: east
    corda:
      notaries: 1
      nodes: 0
  - name: manufacturer
    cluster: west
    subject: O=Manufacturer,OU=Manufacturer,L=47.38/8.54/Zurich,C=CH # the legal name of its first node
    corda:
      nodes: 1
