# yaml-language-server: $schema=../docs/preset.schema.json
#
# A Corda network (open source) inside one Kubernetes cluster: an operator with a doorman, network map and notary, and
# two organizations with a node each. No gateway: everything stays inside the cluster, which is enough for evaluation.
# Try it without a cluster:        bevel-tui deploy corda-one-cluster --sandbox
# To use it, copy this file and change the context.
apiVersion: bevel-tui/v1
kind: Network
name: corda-one-cluster

platform:
  type: corda
  version: "4.9"
  validating: true       # the notary sees the transactions that it signs

gateway:
  type: none

clusters:
  - name: main
    context: bevel-main  # a context in your kubeconfig: kubectl config get-contexts

organizations:
  - name: supplychain    # runs the doorman, which admits nodes, and the network map, which lists them
    cluster: main
    corda:
      notaries: 1        # prevents double spending
      nodes: 0
  - name: manufacturer
    cluster: main
    subject: O=Manufacturer,OU=Manufacturer,L=47.38/8.54/Zurich,C=CH # the legal name of its node, unique in the network
    corda:
      nodes: 1
  - name: carrier
    cluster: main
    corda:
      nodes: 1
