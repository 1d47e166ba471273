# shellcheck shell=sh
# Copies programs into a folder, so that they run in any image with /bin/sh. Arguments: the folder and the programs.
# A program that is not static gets a script that starts it with this image's loader, libraries and CA certificates.
set -eu
folder=$1
shift
mkdir -p "$folder/.files"
cp -f /etc/ssl/certs/ca-certificates.crt "$folder/.files/"
PATH=$PATH:/usr/libexec/git-core:/usr/lib/git-core
for name in "$@"; do
  program=$(command -v "$name")
  if ! libraries=$(ldd "$program" 2>/dev/null | grep -o '/[^ ]*'); then
    cp -f "$program" "$folder/$name"
    continue
  fi
  for file in "$program" $libraries; do cp -f "$file" "$folder/.files/"; done
  loader=$(echo "$libraries" | sed -n 's|.*/\(ld-.*\)|\1|p' | head -n 1)
  cat >"$folder/$name" <<END
#!/bin/sh
files=\${0%/*}/.files
bundle=/etc/ssl/certs/ca-certificates.crt
[ -e \$bundle ] || bundle=\$files/ca-certificates.crt
export CURL_CA_BUNDLE="\${CURL_CA_BUNDLE:-\$bundle}" GIT_SSL_CAINFO="\${GIT_SSL_CAINFO:-\$bundle}"
exec "\$files/$loader" --library-path "\$files" "\$files/$name" "\$@"
END
  chmod 755 "$folder/$name"
done
