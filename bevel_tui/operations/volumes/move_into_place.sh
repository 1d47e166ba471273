# shellcheck shell=sh
# Moves the entries of a staging directory into the volume. The other arguments are the paths to move, if not all.
set -e
staging=$1
shift
volume=${staging%/*}
if [ "$#" = 0 ]; then
  if [ "$(id -u)" = 0 ]; then # only root can change the volume's top directory, and not on every file system
    chown "$(stat -c %u:%g "$staging")" "$volume" || true
    chmod "$(stat -c %a "$staging")" "$volume" || true
  fi
  for entry in "$staging"/* "$staging"/.[!.]* "$staging"/..?*; do
    if [ -e "$entry" ] || [ -L "$entry" ]; then set -- "$@" "${entry##*/}"; fi
  done
fi
for path; do
  target=$volume/$path
  mkdir -p "${target%/*}"
  rm -rf "$target"
  mv "$staging/$path" "$target"
done
rm -rf "$staging"
