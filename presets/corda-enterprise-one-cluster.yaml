# yaml-language-server: $schema=../docs/preset.schema.json
#
# A Corda Enterprise network inside one Kubernetes cluster: an operator with the network manager (CENM), a notary and the
# network map, and a manufacturer with a node. No gateway: everything stays inside the cluster.
# Try it without a cluster:        bevel-tui deploy corda-enterprise-one-cluster --sandbox
# To use it, copy this file and set the context and the registry for R3's images, which need a licence.
apiVersion: bevel-tui/v1
kind: Network
name: corda-enterprise-one-cluster

platform:
  type: corda-enterprise
  images: corda          # registry and path of R3's images, such as registry.example.com/corda

# registry:              # credentials for that registry, used by all pods
#   server: registry.example.com
#   username: {env: REGISTRY_USER}
#   password: {env: REGISTRY_PASSWORD}

gateway:
  type: none

clusters:
  - name: main
    context: bevel-main  # a context in your kubeconfig: kubectl config get-contexts

organizations:
  - name: supplychain    # runs the identity manager, the network map and the notary
    cluster: main
    corda:
      notaries: 1        # registers first, because the network parameters must list it
      nodes: 1
  - name: manufacturer
    cluster: main
    subject: O=Manufacturer,OU=Manufacturer,L=47.38/8.54/Zurich,C=CH # the legal name of its node, unique in the network
    corda:
      nodes: 1
