#!/bin/sh
# Guards the node's volume. A node can't tell a lost volume from its first start, so it runs only
# from the folder that deploy/helm/move-in.sh has brought, and only with the key that came with it.
# The journals and blocks/new can therefore never be made anew by a pod.
set -eu
state=$VOLUME/node
staged=$VOLUME/arriving
LOST="If the volume was lost, replace the keys: docs/operate/kubernetes.md#the-volume-is-lost"

fail() {
  echo "$*" >&2
  exit 1
}

# The same for a key that a secret store has saved with other spaces or another spelling.
key_hash() {
  [ -r "$QUORATE_KEY_FILE" ] || fail "the Secret has no node.key"
  tr -cd '[:alnum:]' <"$QUORATE_KEY_FILE" | tr '[:upper:]' '[:lower:]' | sed 's/^0x//' | sha256sum | cut -c1-64
}

# Prints why the node may not start, or nothing.
obstacle() {
  if [ "${POD_NAME##*-}" != 0 ]; then
    echo "a second node with this key never starts: scale the StatefulSet to 1"
  elif [ ! -e "$state/key.sha256" ]; then
    echo "the volume holds no node. At the first installation, run deploy/helm/move-in.sh. $LOST"
  elif [ "$(cat "$state/key.sha256")" != "$(key_hash)" ]; then
    echo "the volume belongs to another node.key: put that one back into the Secret." \
      "New keys need a new release"
  fi
}

case $1 in
  wait)
    trap 'exit 1' TERM
    said=
    while why=$(obstacle) && [ -n "$why" ]; do
      [ "$why" = "$said" ] || echo "waiting: $why"
      said=$why
      sleep 1
    done
    # This container's end would kill the step `commit`, which may still be syncing.
    [ -z "$said" ] || flock "$VOLUME" sleep 1
    ;;
  # A container restarts without its pod's init containers.
  run)
    why=$(obstacle)
    [ -z "$why" ] || fail "$why"
    shift
    exec "$@"
    ;;
  key)
    key_hash
    ;;
  # Takes an archive of the node's state from standard input, and prints a name for this copy.
  stage)
    [ ! -e "$state" ] || fail "this volume holds a node already"
    rm -rf "$staged"
    mkdir "$staged"
    tar -xz --no-same-owner -C "$staged"
    key_hash >"$staged/key.sha256"
    od -An -N16 -tx1 /dev/urandom | tr -d ' ' >"$staged/copy"
    sync -f "$staged"
    cat "$staged/copy"
    ;;
  commit)
    grep -sqxF "$2" "$staged/copy" || fail "the node's state is not on this volume. $LOST"
    exec 9<"$VOLUME"
    flock 9
    mv -T "$staged" "$state"
    sync -f "$state"
    ;;
  *)
    fail "unknown step: $1"
    ;;
esac
