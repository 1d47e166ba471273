#!/bin/sh
# renew-and-back-up.sh NETWORK PUBLIC-KEY FOLDER: a weekly job for cron or a pipeline.
# It needs bevel-tui on the PATH, and a kubeconfig that logs in without a person. Nodes restart about once in nine months,
# and those that hold the only copy of some data stop during each backup.
set -u
network=$1 public_key=$2 folder=$3
status=0

bevel-tui renew "$network" --within 90d --yes || status=$?
# also after a failed renewal, which may have replaced some certificates
bevel-tui backup "$network" --to "$public_key" --folder "$folder" --volumes needed --yes || status=$?
bevel-tui certificates "$network" --within 60d --exit-code || status=$?
exit "$status"
