import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { tmpdir } from "node:os";
import { dirname, join, relative } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { callbackify } from "node:util";

// The product's own stores run on this disk unchanged. It sees their syncs by wrapping `node:fs` and
// SQLite's `exec`, and makes the file calls of `node:fs/promises` synchronous, so that a seed repeats its run.

const real = { ...fs, exec: Reflect.get(DatabaseSync.prototype, "exec") };
const disks = new Set<LossyDisk>();
/** By file descriptor. */
const openFiles = new Map();
const diskOf = (path) => disks.values().find(({ directory }) => `${path}`.startsWith(directory));

/** A file that only grows. A position is a length. */
class AppendedFile {
  constructor(path: string) {
    this.path = path;
    this.synced = this.position();
  }

  position() {
    return real.statSync(this.path, { throwIfNoEntry: false })?.size ?? 0;
  }

  /** The lengths that a power cut may leave, shortest first: also half of what is not synced. */
  cuts() {
    const length = this.position();
    if (length <= this.synced) return [length];
    return [this.synced, Math.ceil((this.synced + length) / 2), length];
  }
}

const WAL = { headerBytes: 32, frameHeaderBytes: 24, checkpointFrames: 1_000, generation: 2 ** 32 };

/** SQLite's write-ahead log. A position counts how often it has begun again, and its committed frames. */
class WriteAheadLog {
  synced = 0;
  #fd = null;
  #start = 0;
  #frameBytes = 0;
  /** The number of frames after each commit. */
  #commits = [0];

  constructor(path: string) {
    this.path = path;
  }

  position() {
    this.#fd ??= real.existsSync(this.path) ? real.openSync(this.path, "r") : null;
    const header = this.#fd && this.#read(0, WAL.headerBytes);
    if (!header) return 0;
    const start = header.readUInt32BE(12) * WAL.generation;
    if (start !== this.#start) this.#commits = [0];
    this.#start = start;
    this.#frameBytes = WAL.frameHeaderBytes + header.readUInt32BE(8);
    for (let frames = this.#commits.at(-1); ; frames++) {
      const frame = this.#read(this.#lengthOf(frames), WAL.frameHeaderBytes);
      // A frame with another salt is left from an earlier generation.
      if (!frame?.subarray(8, 16).equals(header.subarray(16, 24))) break;
      if (frame.readUInt32BE(4) > 0) this.#commits.push(frames + 1);
    }
    const frames = this.#commits.at(-1);
    // SQLite syncs the log when it copies it into the database, and only then begins it again.
    this.synced = Math.max(this.synced, start + (frames >= WAL.checkpointFrames ? frames : 0));
    return start + frames;
  }

  cuts() {
    this.position();
    const possible = this.#commits.filter((frames) => this.#start + frames >= this.synced);
    return possible.map((frames) => this.#lengthOf(frames));
  }

  close() {
    if (this.#fd !== null) real.closeSync(this.#fd);
  }

  #lengthOf(frames: number) {
    return WAL.headerBytes + frames * this.#frameBytes;
  }

  #read(at: number, length: number) {
    const bytes = Buffer.allocUnsafe(length);
    return real.readSync(this.#fd, bytes, 0, length, at) === length ? bytes : null;
  }
}

/** Files by their path on the disk. */
export type Image = Map<string, Buffer>;

/** A temporary folder that loses unsynced writes in a power cut. It never loses a new name or a renaming. */
export class LossyDisk {
  readonly directory = real.realpathSync(real.mkdtempSync(join(tmpdir(), "quorate-disk-")));
  /** An asynchronous sync waits for this. */
  syncDelay = () => Promise.resolve();
  readonly databases = new Set<DatabaseSync>();
  readonly #files = new Map();

  constructor() {
    if (disks.size === 0) intercept();
    disks.add(this);
  }

  path(name: string) {
    return join(this.directory, name);
  }

  fileAt(path: string) {
    const Kind = path.endsWith("-wal") ? WriteAheadLog : AppendedFile;
    if (!this.#files.has(path)) this.#files.set(path, new Kind(path));
    return this.#files.get(path);
  }

  forget(path: string) {
    this.#files.delete(path);
  }

  /** @returns tells whether all that the file holds now has been synced since */
  watch(name: string) {
    const file = this.fileAt(this.path(name));
    const position = file.position();
    return () => {
      // This notices a checkpoint.
      if (file.synced < position) file.position();
      return file.synced >= position;
    };
  }

  /**
   * Closes all files, and cuts each somewhere after its last sync.
   * @param keep says for each file how many of its unsynced writes have reached the disk
   * @returns how many writes are lost
   */
  powerCut(keep = (_unsynced: number) => 0) {
    const opened = new Set(this.#files.keys());
    const image = this.copy();
    let lost = 0;
    for (const [name, bytes] of image) {
      // A database changes only by a checkpoint, which SQLite syncs.
      if (image.has(`${name}-wal`)) continue;
      // No process has opened this file since the last power cut, so all of it is on the disk.
      if (!opened.has(this.path(name))) continue;
      const cuts = this.fileAt(this.path(name)).cuts();
      const kept = cuts.length > 1 ? keep(cuts.length - 1) : 0;
      lost += cuts.length - 1 - kept;
      image.set(name, bytes.subarray(0, cuts[kept]));
    }
    this.#closeAll();
    this.restore(image);
    return lost;
  }

  /** The files whose names begin so, synced or not. */
  copy(prefix = ""): Image {
    const names = this.#names(prefix).filter((name) => !name.endsWith("-shm"));
    return new Map(names.map((name) => [name, real.readFileSync(this.path(name))]));
  }

  /** Replaces the files whose names begin so. No process may have them open. */
  restore(image: Image, prefix = "") {
    for (const name of this.#names(prefix)) real.rmSync(this.path(name));
    for (const [name, bytes] of image) {
      if (!name.startsWith(prefix)) continue;
      real.mkdirSync(dirname(this.path(name)), { recursive: true });
      real.writeFileSync(this.path(name), bytes, { mode: 0o600 });
    }
    this.#closeAll();
  }

  erase(prefix = "") {
    this.restore(new Map(), prefix);
  }

  [Symbol.dispose]() {
    this.#closeAll();
    disks.delete(this);
    if (disks.size === 0) release();
    real.rmSync(this.directory, { recursive: true });
  }

  #names(prefix: string) {
    return real
      .readdirSync(this.directory, { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map(({ parentPath, name }) => relative(this.directory, join(parentPath, name)))
      .filter((name) => name.startsWith(prefix))
      .sort();
  }

  #closeAll() {
    for (const database of this.databases) if (database.isOpen) database.close();
    this.databases.clear();
    for (const file of this.#files.values()) file.close?.();
    this.#files.clear();
    for (const [fd, { disk }] of openFiles) if (disk === this) fs.closeSync(fd);
  }
}

/** A sync covers what was written before it began. @returns ends it */
function beginSync(file) {
  const position = file.position();
  return () => (file.synced = Math.max(file.synced, position));
}

async function syncLater(fd: number) {
  const { disk, file } = openFiles.get(fd);
  const end = beginSync(file);
  await disk.syncDelay();
  end();
}

function handleOf(fd: number) {
  const { file } = openFiles.get(fd);
  const close = async () => void (openFiles.get(fd)?.file === file && fs.closeSync(fd));
  return {
    fd,
    isOnLossyDisk: true,
    close,
    [Symbol.asyncDispose]: close,
    sync: () => syncLater(fd),
    datasync: () => syncLater(fd),
    appendFile: async (text) => void real.writeSync(fd, text),
    stat: async () => real.fstatSync(fd),
    chmod: async (mode) => real.fchmodSync(fd, mode),
    chown: async (user, group) => real.fchownSync(fd, user, group),
    read: async (buffer, ...range) => ({ buffer, bytesRead: real.readSync(fd, buffer, ...range) }),
    truncate: async (length) => {
      real.ftruncateSync(fd, length);
      file.synced = Math.min(file.synced, length);
    },
  };
}

const SYNCHRONOUS = /synchronous = (FULL|NORMAL)/g;
const connections = new WeakMap();

/** With `synchronous = FULL` each commit is synced. The machine's own disk is spared all syncs. */
function exec(this: DatabaseSync, sql: string) {
  if (!connections.has(this)) {
    const disk = diskOf(this.location());
    disk?.databases.add(this);
    connections.set(this, disk && { log: disk.fileAt(`${this.location()}-wal`), isFull: false });
  }
  const connection = connections.get(this);
  if (connection === undefined) return real.exec.call(this, sql);
  // A prepared statement may have committed since the last call.
  const sync = () => connection.isFull && beginSync(connection.log)();
  sync();
  const spared = sql.includes("journal_mode") ? `PRAGMA synchronous = OFF; ${sql}` : sql;
  real.exec.call(this, spared.replaceAll(SYNCHRONOUS, "synchronous = OFF"));
  sync();
  const level = [...sql.matchAll(SYNCHRONOUS)].at(-1)?.[1];
  if (level !== undefined) connection.isFull = level === "FULL";
}

const isOpenHere = (fd) => openFiles.has(fd);
/** Each has the test of its first argument, and what then stands in for the call. */
const FILE_CALLS = {
  openSync: [
    diskOf,
    (path, ...how) => {
      const fd = real.openSync(path, ...how);
      const disk = diskOf(path);
      if (how[0] === "w") disk.forget(path);
      openFiles.set(fd, { disk, file: disk.fileAt(path) });
      return fd;
    },
  ],
  closeSync: [isOpenHere, (fd) => openFiles.delete(fd) && real.closeSync(fd)],
  fdatasyncSync: [isOpenHere, (fd) => void beginSync(openFiles.get(fd).file)()],
  fdatasync: [isOpenHere, callbackify(syncLater)],
};
const PROMISED_CALLS = {
  open: [diskOf, async (path, flags = "r", mode) => handleOf(fs.openSync(path, flags, mode))],
  stat: [diskOf, async (path) => real.statSync(path)],
  appendFile: [diskOf, async (...call) => real.appendFileSync(...call)],
  writeFile: [
    (target) => target.isOnLossyDisk,
    async ({ fd }, text) => void real.writeSync(fd, [...text].join("")),
  ],
  rename: [
    diskOf,
    async (from, to) => {
      const disk = diskOf(from);
      const { synced } = disk.fileAt(from);
      real.renameSync(from, to);
      for (const path of [from, to]) disk.forget(path);
      disk.fileAt(to).synced = synced;
    },
  ],
};
const MODULES = [
  [fs, { ...fs }, FILE_CALLS],
  [fs.promises, { ...fs.promises }, PROMISED_CALLS],
];

function intercept() {
  for (const [module, before, calls] of MODULES)
    for (const [name, [applies, instead]] of Object.entries(calls))
      module[name] = (...call) => (applies(call[0]) ? instead : before[name])(...call);
  DatabaseSync.prototype.exec = exec;
  syncBuiltinESMExports();
}

function release() {
  for (const [module, before, calls] of MODULES)
    for (const name of Object.keys(calls)) module[name] = before[name];
  DatabaseSync.prototype.exec = real.exec;
  syncBuiltinESMExports();
}
