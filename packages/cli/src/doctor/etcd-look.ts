import { remedyFor } from "@quorate/api/internal";
import { hostOf, type PeerId } from "@quorate/core";
import {
  type Clock,
  type ClusterConfig,
  type MemberFault,
  type Presence,
  SILENT,
  StoreError,
  type TallyStore,
} from "@quorate/core/ports";
import { askJson } from "@quorate/dev/servers";
import { createEtcdTallyStore } from "@quorate/etcd-mode/etcd-store";
import { type NodeSettings, peekEtcdSize, securityOf, VERSION } from "@quorate/platform/settings";
import { type DoctorCheck, notChecked, type Probe, probe, unasked, verdicts } from "./check.ts";
import { checkClock, readClock } from "./clock.ts";
import { apiFrom } from "./network.ts";
import { checkEtcdVersions } from "./versions/known-faults.ts";

type EtcdSettings = Pick<NodeSettings, "etcd" | "clusterId">;

/** Maximum number of cluster ids to list when etcd lacks the configured cluster. */
const CLUSTERS_SHOWN_MAX = 10;
/** Maximum number of other nodes whose clocks are read. */
const CLOCKS_MAX = 10;
const ROOT = "/quorate/";
const TIMEOUT_MS = 3_000;

/**
 * Checks etcd and the other nodes, for a node or a submitter. It starts the store itself, so that
 * an offline etcd is reported as a failed check.
 * @param self this node's peer id, which is excluded from the comparisons. Null for a submitter
 */
export async function lookAtEtcd(
  settings: EtcdSettings & { readonly chartersFile: string },
  tally: TallyStore,
  clock: Clock,
  self: PeerId | null,
) {
  let uninitialised = false;
  const findFaults = () => findMemberFaults(settings, clock, peekEtcdSize(settings));
  const [etcdVersions, firstFaults, etcdClocks, config] = await Promise.all([
    checkEtcdVersions(settings.etcd),
    findFaults(),
    // Over TLS, reading etcd's clock works only if `fetch` trusts its CA. The other nodes' clocks
    // are read too.
    Promise.all(
      settings.etcd.hosts.map((url) => readClock(`etcd ${hostOf(url)}`, `${url}/version`, clock)),
    ),
    probe(async (signal) => {
      try {
        await tally.start({ signal });
        return await tally.readConfig({ signal });
      } catch (error) {
        uninitialised = error instanceof StoreError && error.code === "REFUSED";
        throw error;
      }
    }),
  ]);
  // If etcd has served the charters, the members' probe may only have timed out on a busy machine.
  const isDoubtful = config.ok && firstFaults.some(({ stopsWork }) => stopsWork);
  const faults = isDoubtful ? await findFaults() : firstFaults;
  const isUp = faults.every(({ stopsWork }) => !stopsWork) || config.ok || uninitialised;
  const presence = config.ok
    ? await probe((signal) => tally.readPresence({ signal }))
    : unasked(isUp ? "the cluster is not known" : "etcd can't be queried");
  const live = presence.ok ? presence.value : [];
  const others = live.filter(({ peerId }) => peerId !== self);
  const clocks = await readClocks(others, clock);
  const readings = [...etcdClocks, ...clocks];
  return {
    etcd: [...checkEtcdMembers(faults, settings.etcd.hosts.length), ...etcdVersions],
    cluster: isUp
      ? await checkCluster(settings, config, uninitialised)
      : notChecked("cluster", "etcd can't be queried"),
    clock: checkClock(readings.flatMap((reading) => (reading.ok ? [reading.value] : []))),
    versions: presence.ok ? checkVersions(others) : notChecked("versions", presence.problem),
    config,
    others: presence.ok ? { ...presence, value: others } : presence,
    own: live.find(({ peerId }) => peerId === self),
  };
}

/** Reads the clocks of up to `CLOCKS_MAX` nodes whose API is reachable from this machine. */
export function readClocks(others: readonly Presence[], clock: Clock) {
  const apis = others
    .map((other) => ({ ...other, url: apiFrom(other) }))
    .filter(({ url }) => url !== null);
  return Promise.all(
    apis.slice(0, CLOCKS_MAX).map(({ nodeId, url }) => readClock(nodeId, `${url}/health`, clock)),
  );
}

/** Queries each etcd host as a process with these settings would, and returns the faults. */
export async function findMemberFaults(
  { etcd, clusterId }: EtcdSettings,
  clock: Clock,
  storedSize: number | null = null,
) {
  const limits = { requestTimeoutMs: TIMEOUT_MS, dialTimeoutMs: TIMEOUT_MS };
  const settings = { hosts: etcd.hosts, security: securityOf(etcd), clusterId, ...limits };
  const store = createEtcdTallyStore({ ...settings, storedSize }, { clock, logger: SILENT });
  return await store.memberFaults().finally(() => store.stop());
}

/** One line for each fault, with the remedy for its cause. */
export function checkEtcdMembers(faults: readonly MemberFault[], hostCount: number): DoctorCheck[] {
  const { ok, warn, fail } = verdicts("etcd");
  if (faults.length === 0)
    return [ok(hostCount === 1 ? "one endpoint, which answers" : `${hostCount} endpoints answer`)];
  return faults.map(({ text, diagnosis, stopsWork }) =>
    (stopsWork ? fail : warn)(text, remedyFor(diagnosis)),
  );
}

async function checkCluster(
  { clusterId, etcd }: EtcdSettings,
  config: Probe<ClusterConfig>,
  uninitialised: boolean,
): Promise<DoctorCheck> {
  const { ok, fail } = verdicts("cluster");
  if (config.ok) {
    const { epoch, threshold, trustees } = config.value.set;
    return ok(`${clusterId}, epoch ${epoch}, ${threshold} of ${trustees.length} trustees`);
  }
  const others = uninitialised
    ? await Promise.any(etcd.hosts.map(clustersIn)).catch(() => null)
    : null;
  if (!uninitialised || others?.includes(clusterId))
    return fail(config.problem, config.remedy ?? "inspect the keys under /quorate/ in etcd");
  const held = others === null ? "" : `; it holds ${others.join(", ") || "no cluster yet"}`;
  return fail(
    `etcd holds no cluster called ${clusterId}${held}`,
    others === null || others.length === 0
      ? "if the cluster is new, write its first charter once: quorate cluster init DIR. If etcd has lost its data, restore a backup instead"
      : "check clusterId in the configuration, and whether etcd.hosts leads to the right etcd",
  );
}

/**
 * Lists the cluster ids in etcd through its JSON gateway. It reads only one key of each cluster,
 * however large the cluster is.
 */
async function clustersIn(endpoint: string): Promise<readonly string[]> {
  const signal = AbortSignal.timeout(TIMEOUT_MS);
  const url = `${endpoint.replace(/\/+$/, "")}/v3/kv/range`;
  const found: string[] = [];
  for (let from = ROOT; found.length < CLUSTERS_SHOWN_MAX;) {
    const range = { key: btoa(from), range_end: btoa("/quorate0"), limit: 1, keys_only: true };
    const answer = await askJson<{ kvs: { key: string }[] }>(url, signal, range);
    if (answer === null) throw new Error(`${hostOf(endpoint)} does not answer`);
    const [id] = atob(answer.kvs?.[0]?.key ?? "")
      .slice(ROOT.length)
      .split("/");
    if (!id) break;
    found.push(id);
    // "0" follows "/" in ASCII, so this skips the rest of this cluster's keys.
    from = `${ROOT}${id}0`;
  }
  return found;
}

/** Whether all live nodes run this release. */
export function checkVersions(live: readonly Presence[]): DoctorCheck {
  const { ok, warn } = verdicts("versions");
  const others = live.filter(({ version }) => version !== VERSION);
  if (live.length === 0) return ok(`${VERSION}; no node is up to compare with`);
  if (others.length === 0) return ok(`${VERSION}, as ${live.length} live nodes`);
  const names = others.map(({ nodeId, version }) => `${nodeId} runs ${version}`).join(", ");
  return warn(
    `this is ${VERSION}; ${names}`,
    "upgrade all nodes to the same release, one at a time; see docs/operate/upgrade.md",
  );
}
