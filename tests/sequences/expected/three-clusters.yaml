besu:cluster-away:
  deploy-file: exit 3
  deploy-as-first: exit 0
  deploy-as-last: exit 3
  close: exit 3
  stop: exit 3
  stop-as-first: exit 0
  stop-as-last: exit 3
  purge: exit 3
  purge-as-first: exit 2
  purge-as-last: exit 3
  renew-all: exit 3
  copy-volumes: exit 3
  copy-volumes-as-last: exit 3
  restart-pod: exit 0
  rerun-job: exit 0
  drop-organization: exit 3
  purge-namesake: exit 3
  restore-oldest: exit 3
  deploy-contract: exit 0 0
  exchange-bundle: exit 0 3
  deploy-as-present: exit 0
  add-node-to-present: exit 0
  forget-last-cluster: exit 0 0
  set:pods.labels: exit 2
  set:platform.block_period: exit 3
  set:access: exit 2
  set:organization.besu.members: exit 3
  export-name: exit 0
besu:cluster-cut-off:
  deploy-file: exit 5
  deploy-as-last: exit 5
  purge: exit 0
  purge-as-first: exit 0
  purge-as-last: exit 0
  renew-all: exit 0
  copy-volumes: exit 1
  copy-volumes-as-last: exit 0
  restart-pod: exit 0
  rerun-job: exit 0
  drop-organization: exit 2
  purge-namesake: exit 2
  restore-oldest: exit 0
  deploy-contract: exit 0 0
  exchange-bundle: exit 0 0
  deploy-as-present: exit 0
  forget-last-cluster: exit 0 0
  export-name: exit 0
  set:pods.labels: exit 2
  set:platform.block_period: exit 2
  set:access: exit 2
  set:organization.besu.members: exit 2
  add-node-to-present: exit 2
fabric:cluster-away:
  deploy-file: exit 3
  stop: exit 3
  stop-as-first: exit 0
  purge: exit 3
  purge-as-first: exit 2
  purge-as-last: exit 3
  renew-all: exit 2
  renew-as-last: exit 3
  copy-volumes: exit 3
  restart-pod: exit 0
  drop-organization: exit 3
  restore-oldest: exit 3
  exchange-bundle: exit 0 3
  deploy-as-present: exit 0
  add-node-to-present: exit 0
  forget-last-cluster: exit 0 0
  export-name: exit 0
  set:pods.labels: exit 2
  set:channel.batch.timeout: exit 0
  set:platform.chaincodes: exit 0
  set:organization.fabric.users: exit 3
  edit-with-short-retry: exit 0
fabric:cluster-cut-off:
  deploy-file: exit 5
  renew-all: exit 2
  renew-as-last: exit 2
  copy-volumes: exit 1
  drop-organization: exit 2
  deploy-as-present: exit 0
  add-node-to-present: exit 5
  forget-last-cluster: exit 0 0
  set:pods.labels: exit 2
  set:channel.batch.timeout: exit 5
  set:platform.chaincodes: exit 2
  set:organization.fabric.users: exit 5
  purge: exit 0
  purge-as-first: exit 0
  purge-as-last: exit 0
  restart-pod: exit 0
  restore-oldest: exit 0
  exchange-bundle: exit 0 0
  export-name: exit 0
  edit-with-short-retry: exit 5
besu:cluster-forbidden:
  add-node-to-present: exit 3
  close: exit 3
  copy-volumes: exit 3
  copy-volumes-as-last: exit 3
  deploy-as-first: exit 0
  deploy-as-last: exit 3
  deploy-as-present: exit 0
  deploy-contract: exit 0 0
  deploy-file: exit 3
  drop-organization: exit 3
  exchange-bundle: exit 0 3
  export-name: exit 0
  forget-last-cluster: exit 0 0
  purge: exit 3
  purge-as-first: exit 2
  purge-as-last: exit 3
  purge-namesake: exit 3
  renew-all: exit 3
  rerun-job: exit 0
  restart-pod: exit 0
  restore-oldest: exit 3
  set:organization.besu.members: exit 3
  set:platform.block_period: exit 3
  set:access: exit 3
  set:pods.labels: exit 3
  stop: exit 3
  stop-as-first: exit 0
  stop-as-last: exit 3
fabric:cluster-forbidden:
  drop-organization: exit 3
  forget-last-cluster: exit 0 0
  purge: exit 3
  purge-as-first: exit 0
  purge-as-last: exit 3
besu:others-forbidden:
  clean-up-first: exit 2
  force-purge-as-first: exit 2
  forget-other-clusters: exit 2
besu:others-away:
  clean-up-first: exit 2
  force-purge-as-first: exit 2
  forget-other-clusters: exit 2
fabric:others-forbidden:
  force-purge-as-first: exit 2
fabric:others-away:
  force-purge-as-first: exit 2
