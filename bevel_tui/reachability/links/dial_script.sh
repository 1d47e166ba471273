# shellcheck shell=bash
# Arguments: a timeout in seconds, and HOST:PORT for each connection. The nodes' images have bash, but may lack curl.
seconds="$1"
shift
# A node keeps an idle connection, whereas a gateway closes it if it cannot reach the node.
# shellcheck disable=SC2016 # expanded by the inner shell
attempt='exec 3<>"/dev/tcp/$1/$2" || exit; echo connected; read -r -t 1 -n 1 <&3; [ $? -ne 1 ] || echo closed'
for target in "$@"; do
  {
    said=$(LC_ALL=C timeout "$((seconds + 1))" bash -c "$attempt" bash "${target%:*}" "${target##*:}" 2>&1)
    case "$?,$said" in
      *connected*closed) word=closed ;;
      *,connected) word=ok ;;
      124,*|143,*|*'timed out'*) word=timeout ;;
      *refused*) word=refused ;;
      *unreachable*|*'No route'*) word=unreachable ;;
      *'not known'*|*'does not resolve'*|*'No address'*) word=no-record ;;
      *'Temporary failure'*|*'Try again'*) word=no-resolver ;;
      *) word=unknown ;;
    esac
    echo "$target $word"
  } &
done
wait
