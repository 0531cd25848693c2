#!/bin/bash
# PostgreSQL's archive for point-in-time recovery: the two newest base backups, and the WAL since the
# older one. Run it as the server's user. docs/operate/recovery.md#postgresqls-archive has the steps.
set -euo pipefail
shopt -s nullglob
umask 077
# Names of WAL segments sort by timeline and position.
export LC_ALL=C

archive=${ARCHIVE_DIR:-/archive}
base_minutes=${ARCHIVE_BASE_MINUTES:-1440}
BASES_KEPT=2

usage() {
  cat <<END
Usage: postgres-archive.sh COMMAND
  store PATH NAME     archive one WAL file: the server's archive_command, with %p %f
  base                take a base backup now, and delete what is no longer needed
  run                 do that every $base_minutes minutes
  check               fail if a base backup is overdue
  recover DIR [TIME]  fill an empty data directory. The server then replays the archive, up to TIME
END
}

fail() {
  echo "postgres-archive: $*" >&2
  exit 1
}

store() {
  local target=$archive/wal/$2.gz
  # Recovery does not read a base backup's note, and pg_archivecleanup would leave it for ever.
  [[ $2 != *.backup ]] || return 0
  mkdir -p "$archive/wal"
  if [ -e "$target" ]; then
    # After a crash the server offers a segment again.
    gzip -dc "$target" | cmp -s - "$1" ||
      fail "$target is another database's: move $archive/wal and $archive/base away"
  else
    # A segment that archive_timeout closed early has its full 16 MiB, nearly all zeros.
    gzip -c <"$1" >"$target.part"
    sync "$target.part"
    mv "$target.part" "$target"
  fi
  sync "$archive/wal"
}

# A base backup is named by the first segment that it needs.
base() (
  mkdir -p "$archive/base"
  exec 9<"$archive/base"
  flock 9
  work=$archive/base/unfinished
  rm -rf "$work"
  # It returns once the server has archived the WAL that makes the copy consistent.
  pg_basebackup --pgdata="$work" --format=tar --gzip --wal-method=none --checkpoint=fast --no-password
  first=$(tar -xzOf "$work/base.tar.gz" backup_label | sed -n 's/^START WAL LOCATION: .*(file \(.*\))$/\1/p')
  [ -n "$first" ] || fail "the base backup names no first segment"
  mv "$work/base.tar.gz" "$archive/base/$first.tar.gz"
  sync "$archive/base"
  rm -r "$work"

  bases=("$archive"/base/*.tar.gz)
  while [ ${#bases[@]} -gt $BASES_KEPT ]; do
    rm "${bases[0]}"
    bases=("${bases[@]:1}")
  done
  pg_archivecleanup -x .gz "$archive/wal" "$(basename "${bases[0]}" .tar.gz)"
  echo "base backup $first is complete"
)

has_base_within() {
  [ -n "$(find "$archive/base" -maxdepth 1 -name '*.tar.gz' -mmin "-$1" 2>/dev/null)" ]
}

# The shell handles a signal only while it waits for a job in the background.
run() {
  trap 'exit 0' INT TERM
  while true; do
    if ! has_base_within "$base_minutes"; then
      base &
      wait $!
    fi
    sleep 60 &
    wait $!
  done
}

recover() {
  local directory=$1 until="" chosen="" file
  [ -z "$(ls -A "$directory" 2>/dev/null)" ] || fail "$directory is not empty: move its files away first"
  [ -z "${2:-}" ] || until=$(date -u -d "$2" '+%F %T.%6N+00')
  for file in "$archive"/base/*.tar.gz; do
    if [ -z "$until" ] || [ -z "$(find "$file" -newermt "$until")" ]; then chosen=$file; fi
  done
  [ -n "$chosen" ] || fail "$archive/base has no base backup${until:+ from before $until}"
  mkdir -p "$directory"
  chmod 700 "$directory"
  tar -xzf "$chosen" -C "$directory"
  # A damaged segment must not pass for the archive's end. An exit code above 125 aborts the recovery.
  cat >>"$directory/postgresql.auto.conf" <<END
restore_command = 'test -e "$archive/wal/%f.gz" && { gzip -dc "$archive/wal/%f.gz" >"%p" || exit 126; }'
recovery_target_time = '$until'
recovery_target_action = 'promote'
END
  touch "$directory/recovery.signal"
  echo "$directory is filled from $chosen. Start the server: it replays the archive."
}

case "${1:-} $#" in
  "store 3" | "base 1" | "run 1" | "recover "[23]) "$@" ;;
  "check 1") has_base_within $((2 * base_minutes)) || fail "a base backup is overdue: see this service's log and the server's" ;;
  "--help 1") usage ;;
  *) usage >&2 && exit 2 ;;
esac
