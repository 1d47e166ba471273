# shellcheck shell=sh
set -e
kubectl create configmap "${NAME}" --namespace "${NAMESPACE}" --from-file=update_base64=/work/update.base64 \
  --dry-run=client -o yaml | kubectl apply -f -
