# yaml-language-server: $schema=../docs/preset.schema.json
#
# The smallest useful Besu network: one organization, one Kubernetes cluster, no gateway, no DNS.
# Try it without any cluster:      bevel-tui deploy --preset besu-one-cluster --sandbox
# See what it would do:            bevel-tui plan --preset besu-one-cluster
# To make it yours, copy this file and change `context` (kubectl config get-contexts lists yours).
apiVersion: bevel-tui/v1
kind: Network
name: besu-one-cluster

platform:
  type: besu
  consensus: qbft        # validators vote on every block; with four of them one may fail
  block_period: 2        # for new networks: seconds between blocks
  empty_block_period: 10 # for new networks: seconds between blocks without transactions

gateway:
  type: none             # everybody lives in one cluster, so nothing has to be reached from outside

clusters:
  - name: east
    context: bevel-east  # a context of your kubeconfig; that file is read, never written
    # provider: aws      # aws, gcp, azure, minikube, kind, ...; left out, ledger volumes are provisioned the way
                         # the cluster's default StorageClass does it

organizations:
  - name: supplychain    # the first organization founds the network; it gets namespace supplychain-bes
    cluster: east
    besu:
      validators: 4      # make the blocks
      members: 1         # what applications talk to
