import { cp, readFile } from "node:fs/promises";
import { join } from "node:path";
import {
  type EtcdCluster,
  type EtcdMember,
  isEtcdHealthy,
  type LoggedProcess,
  locateEtcd,
  spawnLogged,
  startEtcd,
  waitReady,
  waitUntil,
} from "@quorate/dev/servers";
import { must } from "../../../deploy/compose/program.ts";
import { readPrefix } from "../check/etcd-gateway.ts";
import type { ScenarioContext } from "../scenario.ts";
import { newPassword, replaceSecret } from "./passwords.ts";
import { quorate } from "./programs.ts";

const STEP_MS = 60_000;
/** The lowest that etcd accepts. Each request of the checker logs in. */
const BCRYPT_COST = 4;
const PASSWORD_FILE = "etcd.password";

/** An etcd of three members with a user for each process, and what its operator does to it. */
export class SecuredEtcd implements EtcdCluster {
  readonly version: string;
  readonly members: readonly EtcdMember[];
  readonly #context: ScenarioContext;
  /** The operator's own copy of the cluster's directory. No process reads it. */
  readonly #operatorDirectory: string;
  readonly #removed = new Set<EtcdMember>();
  readonly #added: LoggedProcess[] = [];
  #rootPassword: string | null = null;

  constructor(context: ScenarioContext, etcd: EtcdCluster) {
    this.version = etcd.version;
    this.members = etcd.members;
    this.#context = context;
    this.#operatorDirectory = join(context.directory, "operator");
  }

  /** It is open to all until `secure`. */
  static async start(context: ScenarioContext): Promise<SecuredEtcd> {
    const { directory, signal, atEnd } = context;
    const dataDir = join(directory, "etcd");
    const etcd = await startEtcd({ dataDir, members: 3, bcryptCost: BCRYPT_COST, signal });
    const secured = new SecuredEtcd(context, etcd);
    atEnd(() => secured.stop());
    return secured;
  }

  /** It kills the members: a leader without a quorum would try for seconds to hand over. */
  async stop(): Promise<void> {
    await Promise.all([...this.members, ...this.#added].map((server) => server.kill()));
  }

  /** For the checker. Once etcd is secured, they have root's password. */
  get endpoints(): readonly string[] {
    const login = this.#rootPassword === null ? "" : `root:${this.#rootPassword}@`;
    return this.members.map(({ clientUrl }) => clientUrl.replace("//", `//${login}`));
  }

  /** Runs `secure-etcd` on a cluster that has not started yet. */
  async secure(clusterDirectory: string): Promise<void> {
    await quorate(this.#context, "cluster", "secure-etcd", clusterDirectory);
    await cp(clusterDirectory, this.#operatorDirectory, { recursive: true });
    this.#rootPassword = await this.#read("etcd-root.password");
  }

  /** Writes a new password for the user, and hands it to its process. etcd still has the old one. @returns the old one */
  async handOutPassword(user: string, clusterDirectory: string): Promise<string> {
    const old = await this.#read(user, PASSWORD_FILE);
    const password = newPassword();
    for (const directory of [this.#operatorDirectory, clusterDirectory])
      await replaceSecret(join(directory, user, PASSWORD_FILE), password);
    return old;
  }

  /** Sets the passwords that were handed out. */
  async applyPasswords(): Promise<void> {
    await quorate(this.#context, "cluster", "secure-etcd", this.#operatorDirectory);
  }

  async refuses(user: string, password: string): Promise<boolean> {
    const answer = await this.#etcdctl("member list", `${user}:${password}`).catch(String);
    return answer.includes("invalid user ID or password");
  }

  /** Kills the leader, and removes it from the cluster. @returns that member */
  async removeLeader(): Promise<EtcdMember> {
    // A line begins with the client URL and the member's id. Its first Boolean says whether it leads.
    const statuses = await this.#etcdctl("endpoint status");
    const [, url, id] = /^(\S+), (\w+), (?:(?!false).)*?true,/m.exec(statuses) ?? [];
    const leader = this.members.find(({ clientUrl }) => clientUrl === url);
    if (leader === undefined) throw new Error(`etcd has no leader: ${statuses}`);
    await leader.kill();
    await this.#changeMembers(`member remove ${id}`);
    this.#removed.add(leader);
    return leader;
  }

  /** Stops one of the first members, so that the quorum needs the one that was added. */
  async stopOldMember(): Promise<void> {
    await this.members.find((member) => !this.#removed.has(member))?.stop();
  }

  /** Starts an empty etcd at a member's addresses as a cluster of its own, as a new machine's package does. */
  startStray(member: EtcdMember): Promise<LoggedProcess> {
    return this.#startEmpty(member, [member], "new");
  }

  /** @returns how many of Quorate's keys a stray holds */
  async countKeysOfStray({ clientUrl }: EtcdMember): Promise<number> {
    return (await readPrefix([clientUrl], "/quorate/")).size;
  }

  /** Adds an empty member at the addresses of a removed one, and waits until it serves. */
  async addMember(member: EtcdMember): Promise<void> {
    await this.#changeMembers(`member add ${member.name} --peer-urls=${member.peerUrl}`);
    await this.#startEmpty(member, this.members, "existing");
  }

  async #startEmpty(
    { name, clientUrl, peerUrl }: EtcdMember,
    peers: readonly EtcdMember[],
    state: "new" | "existing",
  ): Promise<LoggedProcess> {
    const { directory, signal } = this.#context;
    const dataDir = join(directory, "etcd", `${name}-${state}`);
    const flags = {
      name,
      "data-dir": dataDir,
      "listen-client-urls": clientUrl,
      "advertise-client-urls": clientUrl,
      "listen-peer-urls": peerUrl,
      "initial-advertise-peer-urls": peerUrl,
      "initial-cluster": peers.map((peer) => `${peer.name}=${peer.peerUrl}`).join(),
      "initial-cluster-state": state,
      "bcrypt-cost": BCRYPT_COST,
    };
    const server = await spawnLogged({
      name,
      command: (await locateEtcd()).etcd,
      args: Object.entries(flags).map(([flag, value]) => `--${flag}=${value}`),
      env: { ETCD_UNSUPPORTED_ARCH: process.arch },
      logFile: `${dataDir}.log`,
    });
    this.#added.push(server);
    const isHealthy = (asking: AbortSignal): Promise<boolean> => isEtcdHealthy(clientUrl, asking);
    await waitReady(server, isHealthy, { name, timeoutMs: STEP_MS, pollMs: 200, signal });
    return server;
  }

  /** etcd refuses a change during an election, and for five seconds after a member has connected. */
  async #changeMembers(words: string): Promise<void> {
    let refusal: unknown = null;
    const isAccepted = (): Promise<boolean> =>
      this.#etcdctl(words).then(
        () => true,
        (error: unknown) => {
          refusal = error;
          return false;
        },
      );
    const { signal } = this.#context;
    await waitUntil(isAccepted, { what: words, timeoutMs: STEP_MS, pollMs: 1_000, signal }).catch(
      (error: unknown) => Promise.reject(refusal ?? error),
    );
  }

  async #etcdctl(words: string, login = `root:${this.#rootPassword}`): Promise<string> {
    const { etcd, etcdctl } = await locateEtcd();
    if (etcdctl === null) throw new Error(`there is no etcdctl beside ${etcd}, nor on PATH`);
    const env = {
      ETCDCTL_ENDPOINTS: this.members.map(({ clientUrl }) => clientUrl).join(),
      ETCDCTL_USER: login,
      ETCDCTL_DIAL_TIMEOUT: "20s",
      ETCDCTL_COMMAND_TIMEOUT: "20s",
    };
    return await must(etcdctl, words.split(" "), { env, signal: this.#context.signal });
  }

  async #read(...path: readonly string[]): Promise<string> {
    return (await readFile(join(this.#operatorDirectory, ...path), "utf8")).trim();
  }
}
