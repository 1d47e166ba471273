# shellcheck shell=sh
if ! jq -e --arg m "${MEMBER}" --slurpfile new "/definition/${DEFINITION}" '
  def roots: [.root_certs[] | @base64d | gsub("\\s"; "") | scan("BEGINCERTIFICATE-----[^-]+")] | unique;
  [.channel_group.groups.Application.groups[].values.MSP.value.config | select(.name == $m)]
  | all(roots == ($new[0].values.MSP.value.config | roots))' config.json > /dev/null; then
  echo "${CHANNEL_NAME} already has a member ${MEMBER} with other root certificates: not signed."
  exit 1
fi
