import { randomBytes } from "node:crypto";
import { mkdir, readFile, rm, writeFile } from "node:fs/promises";
import { join, resolve } from "node:path";
import type { Certificate } from "@quorate/founding/pki";
import { stopEach } from "../child-registry.ts";
import { DevkitError } from "../errors.ts";
import { freePort, onFreePorts } from "../free-port.ts";
import { locateEtcd } from "../locate.ts";
import { environmentWithout } from "../run-program.ts";
import { type Server, startServer, startTogether } from "../server.ts";
import type { Cancellable } from "../wait-until.ts";
import { isEtcdAnswering, isEtcdHealthy } from "./etcd-status.ts";

// etcd's own default, made explicit because storage limits are computed from it.
const QUOTA_BYTES_DEFAULT = 2 * 1024 ** 3;
// Bounds the Raft entries that etcd keeps in memory, as `cluster deploy` does.
const SNAPSHOT_COUNT = 1_000;

type StartEtcdParameters = {
  /**
   * The directory for data, logs and the chosen ports. A cluster that already exists there is
   * restarted.
   */
  readonly dataDir: string;
  readonly members: 1 | 3;
  readonly quotaBytes?: number;
  /**
   * Makes each member also listen for TLS, at its `tlsUrl`. The files are reread for each
   * connection. With `clientCaFile`, clients need a certificate from that authority.
   */
  readonly tls?: (Certificate & { readonly clientCaFile?: string }) | undefined;
  /** Passed to etcd as `--auth-token`. */
  readonly authToken?: string | undefined;
  /** Passed to etcd as `--bcrypt-cost`. A higher cost slows every login. */
  readonly bcryptCost?: number;
  /** Aborts the start-up. It has no effect once the servers are running. */
  readonly signal?: AbortSignal | undefined;
};

/** The name and URLs of one etcd member. */
type MemberPlan = { readonly name: string; readonly clientUrl: string; readonly peerUrl: string };
/**
 * The settings that must survive restarts, because etcd stores its peer addresses in its own log.
 */
type EtcdPlan = { readonly token: string; readonly members: readonly MemberPlan[] };

/**
 * `restart` resolves once the member sees a leader. If no majority is running, it resolves once the
 * member answers on its peer port.
 */
export type EtcdMember = Server & MemberPlan & { readonly tlsUrl: string | null };

export type EtcdCluster = {
  readonly version: string;
  /** Client URLs, in the order of `members`. */
  readonly endpoints: readonly string[];
  readonly members: readonly EtcdMember[];
  /** Stops all members gracefully. Idempotent. */
  stop(options?: Cancellable): Promise<void>;
};

/**
 * Starts a real etcd of one or three members on free ports of 127.0.0.1, and waits until each sees a leader. Durability is real (fsync on).
 * @throws DevkitError
 */
export async function startEtcd(parameters: StartEtcdParameters): Promise<EtcdCluster> {
  const { members: size, signal } = parameters;
  const dataDir = resolve(parameters.dataDir);
  const { etcd, version } = await locateEtcd();
  await mkdir(dataDir, { recursive: true });
  const planFile = join(dataDir, "cluster.json");
  const stored: EtcdPlan | null = await readFile(planFile, "utf8").then(JSON.parse, () => null);
  if (stored !== null && stored.members.length !== size)
    throw new DevkitError(
      "DATA_DIR_MISMATCH",
      `${dataDir} holds an etcd cluster of ${stored.members.length} members, but ${size} were requested`,
    );
  const token = stored?.token ?? `quorate-${randomBytes(6).toString("hex")}`;
  const start = async (attempt: number) => {
    const plan =
      stored !== null && attempt === 1 ? stored : { token, members: await planMembers(size) };
    if (stored === null && attempt > 1)
      for (const { name } of plan.members)
        await rm(join(dataDir, name), { recursive: true, force: true });
    await writeFile(planFile, `${JSON.stringify(plan, null, 2)}\n`);
    const own = { ...parameters, dataDir, etcd, plan };
    const starts = plan.members.map(
      (member) => (cancel: AbortSignal) => startMember(member, { ...own, signal: cancel }),
    );
    return await startTogether<EtcdMember[]>(starts, { signal });
  };
  // An existing three-member cluster can't change ports, because its members have stored each
  // other's.
  const members = await onFreePorts(start, { isFixed: stored !== null && size > 1 });
  const endpoints = members.map(({ clientUrl }) => clientUrl);
  return {
    version,
    endpoints,
    members,
    // Stop the members one at a time. A leader that is stopped together with its followers spends
    // seven seconds trying to hand over to one of them.
    stop: (options) => stopEach(members, options),
  };
}

function planMembers(size: number): Promise<MemberPlan[]> {
  const url = async () => `http://127.0.0.1:${await freePort()}`;
  return Promise.all(
    Array.from({ length: size }, async (_, i) => ({
      name: `etcd-${i + 1}`,
      clientUrl: await url(),
      peerUrl: await url(),
    })),
  );
}

async function startMember(
  member: MemberPlan,
  parameters: StartEtcdParameters & { readonly etcd: string; readonly plan: EtcdPlan },
): Promise<EtcdMember> {
  const { name, clientUrl, peerUrl } = member;
  const { etcd, plan, dataDir, quotaBytes = QUOTA_BYTES_DEFAULT, tls, authToken } = parameters;
  const tlsUrl = tls === undefined ? null : `https://127.0.0.1:${await freePort()}`;
  // Leave --max-txn-ops at its default of 128, to match production clusters.
  const args = [
    ["--name", name],
    ["--data-dir", join(dataDir, name)],
    ["--listen-client-urls", tlsUrl === null ? clientUrl : `${clientUrl},${tlsUrl}`],
    ["--advertise-client-urls", clientUrl],
    ["--listen-peer-urls", peerUrl],
    ["--initial-advertise-peer-urls", peerUrl],
    ["--initial-cluster", plan.members.map((one) => `${one.name}=${one.peerUrl}`).join(",")],
    ["--initial-cluster-token", plan.token],
    ["--initial-cluster-state", "new"],
    ["--heartbeat-interval", "100"],
    ["--election-timeout", "1000"],
    ["--quota-backend-bytes", String(quotaBytes)],
    ["--snapshot-count", String(SNAPSHOT_COUNT)],
    // Quorate compacts etcd itself, so etcd must not drop history on its own.
    ["--auto-compaction-retention", "0"],
    authToken === undefined ? [] : ["--auth-token", authToken],
    parameters.bcryptCost === undefined ? [] : ["--bcrypt-cost", String(parameters.bcryptCost)],
    tls === undefined ? [] : ["--cert-file", tls.certFile, "--key-file", tls.keyFile],
    tls?.clientCaFile ? ["--client-cert-auth", "--trusted-ca-file", tls.clientCaFile] : [],
  ].flat();
  // Debian's etcd refuses to start on arm64 without this variable.
  const env = environmentWithout("ETCD_", { ETCD_UNSUPPORTED_ARCH: process.arch });
  let isRestart = false;
  const isReady = async (signal: AbortSignal): Promise<boolean> => {
    // On a restart, a member without a quorum counts as ready once its peer port answers, because
    // etcd opens its client port only when it has a leader.
    if (isRestart) {
      if (!(await isEtcdAnswering(peerUrl, signal))) return false;
      const up = await Promise.all(plan.members.map((one) => isEtcdAnswering(one.peerUrl, signal)));
      if (up.filter(Boolean).length <= up.length / 2) return true;
    }
    return await isEtcdHealthy(clientUrl, signal);
  };
  const logFile = join(dataDir, `${name}.log`);
  const server = await startServer(
    { name, command: etcd, args, logFile, env },
    isReady,
    parameters,
  );
  isRestart = true;
  return Object.assign(server, member, { tlsUrl });
}
