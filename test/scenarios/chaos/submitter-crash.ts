import type { Scene } from "../lib/scene.ts";
import { chaos } from "../lib/under-load.ts";

const DIES_WITHIN_MS = 30_000;
/** The default of 10 s would make up most of what is measured: a dead leader's lease has to run out first. */
const LEASE_TTL_SECONDS = 4;
const LEADS_WITHIN_MS = 45_000;

/**
 * The leader dies by SIGKILL right after an endpoint took its third transaction, and before it could note that. The next
 * one dies with bytes that are committed and were never sent. Whoever leads then has to find both by their nonces.
 */
export const scenario = chaos({
  name: "submitter-crash",
  summary:
    "the leading submitter dies between sending and noting, the next one between storing and sending: each result is recorded once",
  needs: "the submitter",
  submitterSettings: { leaseTtlSeconds: LEASE_TTL_SECONDS },
  act: async (scene) => {
    await crashAt(scene, "sent, not noted", "chain.send.after=kill@3");
    await crashAt(scene, "committed, not sent", "pg.assign.after=kill@3");
  },
});

async function crashAt(scene: Scene, name: string, faults: string): Promise<void> {
  const { cluster } = scene;
  // The standby is armed first; it leads once the present leader is gone.
  const leader = await cluster.leader();
  const victim = cluster.submitters.find((app) => app !== leader);
  if (leader === null || victim === undefined) throw new Error("nobody leads, or nobody stands by");
  await victim.stop();
  await victim.start({ env: { CHAOS_FAULT_POINT: faults } });
  // With a backlog it may die within a second of leading.
  const death = scene.diesAsMeant(victim);
  await leader.stop();
  await leader.start();
  scene.say(`${victim.name} takes the lead, armed with ${faults}`);
  await scene.comes(() => !victim.running, `the fault point ${faults} to be met`, {
    timeoutMs: DIES_WITHIN_MS,
  });
  const killedMs = performance.now();
  await victim.kill();
  await death;
  scene.say(`${victim.name} is dead; ${leader.name} stands by`);
  const leads = async (): Promise<boolean> => (await cluster.leader()) === leader;
  await scene.comes(leads, `${leader.name} to lead (${name})`, {
    timeoutMs: LEADS_WITHIN_MS,
    sinceMs: killedMs,
  });
  await scene.recovered(`${name}: kill`, killedMs, "confirmed");
  await victim.start();
}
