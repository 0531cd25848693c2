#!/usr/bin/env bash
# Moves a node's state from its directory onto the volume of its Helm release, once for each key.
# If it is interrupted, run it again. See docs/operate/kubernetes.md.
set -euo pipefail
shopt -s nullglob

fail() {
  echo "move-in.sh: $*" >&2
  exit 1
}

is_new=false
if [ "${1-}" = --new ]; then
  is_new=true
  shift
fi
if [ $# -lt 2 ] || [[ $1 == -* || $2 == -* ]]; then
  echo "Usage: move-in.sh [--new] DIRECTORY RELEASE [flags of kubectl, such as --namespace NAME]" >&2
  echo "  --new  with etcd: no node has ever run with this key, so it has no journals yet" >&2
  exit 2
fi
directory=$1
pod=$2-node-0
shift 2
kubectl=(kubectl "$@")
# In the place of the outcome journal, this keeps a node from starting in the old directory.
MOVED="This node has moved to Kubernetes. Never start it here."
LOST="If the volume was lost, replace the keys: docs/operate/kubernetes.md#the-volume-is-lost"

in_pod() {
  "${kubectl[@]}" exec --stdin "$pod" --container volume -- sh /chart/volume.sh "$@"
}

# Prints the names of the node's state, each followed by a zero byte.
state() (
  cd "$directory"
  for name in blocks ledger charters.json charters.json.etcd old-ids.txt *.journal *.journal[.-]*; do
    if [ -e "$name" ]; then printf '%s\0' "$name"; fi
  done
)

refuse_running_node() {
  [ ! -e "$directory/votes.journal-wal" ] ||
    fail "a node runs in $directory, or has crashed there: stop it, or start and stop it"
}

[ -f "$directory/node.json" ] && [ -f "$directory/node.key" ] ||
  fail "$directory is no node's directory: it lacks node.json or node.key"
if grep -Eq '"((journal|outcomes|accusations|charters|oldIds)File|directory)"' "$directory/node.json"; then
  fail "node.json names its own places for the state: move that to the default names, and remove those settings"
fi
refuse_running_node
# Keys alone may come from a backup, or from a node that keeps its state elsewhere.
if [ ! -e "$directory/outcomes.journal" ] && [ ! -e "$directory/blocks/new" ] && ! $is_new; then
  fail "$directory has no outcomes.journal. If a node has run with this key, stop it and bring its" \
    "state here. With etcd, a key that has never run needs --new. $LOST"
fi
# `trustee join` records the marker's inode and birth time in it. A copy, such as the Secret's, has
# another inode. A restored file may get the same inode, so a birth time is needed too.
if [ -e "$directory/journals.unused" ] && [ ! -e "$directory/votes.journal" ]; then
  read -r inode _ < <(ls -i -- "$directory/journals.unused")
  born=$(stat -c %W -- "$directory/journals.unused" 2>/dev/null || stat -f %B -- "$directory/journals.unused") || true
  [[ $born =~ ^[1-9][0-9]*$ ]] || born=unknown
  grep -Eq "^[^ ]+ [^ ]+ $inode:$born" "$directory/journals.unused" ||
    fail "$directory was copied before the node's first start, or its file system has no birth times." \
      "Another copy may have signed: see docs/operate/trustee.md#copies-of-the-directory"
fi

key=$(tr -cd '[:alnum:]' <"$directory/node.key" | tr '[:upper:]' '[:lower:]' | sed 's/^0x//' |
  { sha256sum 2>/dev/null || shasum -a 256; } | cut -c1-64)
echo "waiting for $pod…" >&2
for condition in create 'jsonpath={.status.initContainerStatuses[0].state.running.startedAt}'; do
  "${kubectl[@]}" wait "pod/$pod" --timeout=5m "--for=$condition" >/dev/null ||
    fail "$pod does not wait for its state, or has it already: see kubectl describe pod $pod"
done
pods_key=$(in_pod key </dev/null)
[ "$pods_key" = "$key" ] || fail "the Secret of $pod has another node.key than $directory"

# The receipt names the one copy of the state that may run. It outlives volume and release, so a
# backup of the directory can't be moved in after it.
receipt=quorate-moved-in-${key:0:16}
accepted=$("${kubectl[@]}" get configmap "$receipt" --ignore-not-found '--output=jsonpath={.data.copy}')
copy=
if [ -f "$directory/outcomes.journal" ]; then
  copy=$(sed -n "1s/^$MOVED Copy //p;q" "$directory/outcomes.journal")
fi
[ -z "$accepted" ] || [ "$accepted" = "$copy" ] ||
  fail "this key has moved in before, so $directory is out of date. $LOST"

if [ -z "$copy" ]; then
  copy=$(state | tar -czh -f - -C "$directory" --null -T - | in_pod stage)
  [ -n "$copy" ] || fail "$pod did not confirm the copy: run this again"
  refuse_running_node
  echo "$MOVED Copy $copy" >"$directory/moved"
  mv "$directory/moved" "$directory/outcomes.journal"
  sync -f "$directory" 2>/dev/null || sync
fi
if [ -z "$accepted" ]; then
  "${kubectl[@]}" create configmap "$receipt" "--from-literal=copy=$copy" >/dev/null
fi
state | while IFS= read -r -d '' name; do
  if [ "$name" != outcomes.journal ]; then rm -r "${directory:?}/$name"; fi
done
rm -f "$directory/keys.unused" "$directory/journals.unused"
in_pod commit "$copy" </dev/null
echo "$pod has the node's state, and starts. $directory keeps the keys and the configuration."
