import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import type { OutcomeEntry } from "@quorate/api";
import type { LocalNode } from "@quorate/dev/cluster";

const PROGRAM = ["--conditions=@quorate/source", join(import.meta.dirname, "consumer-process.ts")];
const LOG_CHARS_MAX = 1_000;

/** A process that copies one node's outcome feed into a table. */
export class Consumer {
  /** The end of the log of each process that exited without being killed. */
  readonly failures: string[] = [];
  /** The end of what its processes have printed. */
  log = "";
  readonly #node: LocalNode;
  readonly #file: string;
  readonly #database: DatabaseSync;
  #running: { readonly child: ChildProcess; readonly ended: Promise<unknown> } | null = null;

  constructor(node: LocalNode, directory: string) {
    this.#node = node;
    this.#file = join(directory, "consumer.db");
    this.#database = new DatabaseSync(this.#file, { timeout: 30_000 });
    this.#database.exec("PRAGMA journal_mode = WAL; CREATE TABLE delivery (cursor, entry)");
  }

  start(): void {
    const { url, token } = this.#node;
    const env = { FEED_URL: url, FEED_TOKEN: token, FEED_DATABASE: this.#file };
    const child = spawn(process.execPath, PROGRAM, { env, stdio: ["ignore", "ignore", "pipe"] });
    child.stderr.on("data", (text) => (this.log = (this.log + text).slice(-LOG_CHARS_MAX)));
    const ended = once(child, "close").then(() => child.killed || this.failures.push(this.log));
    this.#running = { child, ended };
  }

  async kill(): Promise<void> {
    this.#running?.child.kill("SIGKILL");
    await this.#running?.ended;
    this.#running = null;
  }

  async close(): Promise<void> {
    await this.kill();
    this.#database.close();
  }

  get count(): number {
    return Number(this.#database.prepare("SELECT count(*) AS n FROM delivery").get()?.["n"]);
  }

  /** Every delivery, in order. */
  get rows(): readonly OutcomeEntry[] {
    const rows = this.#database.prepare("SELECT entry FROM delivery ORDER BY rowid").all();
    return rows.map(({ entry }) => JSON.parse(String(entry)));
  }
}
