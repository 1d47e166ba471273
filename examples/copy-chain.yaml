# A claim for a Besu validator's volume, and a pod that mounts it at /data. See docs/recovery.md#copy-the-chain-manually.
# Change the claim's name in both places, and use the size and StorageClass from your preset.
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data-besu-node-validator-1-0}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 20Gi}}}
---
apiVersion: v1
kind: Pod
metadata: {name: copy-chain}
spec:
  securityContext: {runAsUser: 1000, fsGroup: 1000, runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}
  volumes: [{name: data, persistentVolumeClaim: {claimName: data-besu-node-validator-1-0}}]
  containers:
    - name: copy
      image: busybox:1.37
      command: [sleep, "86400"]
      securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
      volumeMounts: [{name: data, mountPath: /data}]
