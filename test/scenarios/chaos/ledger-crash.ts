import { LEDGER_POINTS, PROJECTOR_POINTS } from "../../kit/hooks/faults/faulty-ports.ts";
import { certifiedEntries, certifiedSize, rowsOf } from "../lib/check/ledger.ts";
import type { Scene } from "../lib/scene.ts";
import { chaos } from "../lib/under-load.ts";

const WAIT = { timeoutMs: 60_000 };
/** A process's first request is its roll call, and its first appends come before that is answered. */
const PASSAGES: Readonly<Record<string, readonly number[]>> = {
  "ledger.request": [1, 2, 3],
  "projector.append": [8],
};

export const scenario = chaos({
  name: "ledger-crash",
  summary:
    "the ledger's writer dies before and after each thing that it writes: one tree goes on, without a gap, and equals the stores",
  needs: "the submitter",
  ledger: true,
  etcdMembers: 1,
  rate: 1,
  submitters: 1,
  submitterSettings: { leaseTtlSeconds: 4, ledger: { anchorMs: 1_000 } },
  act: async (scene) => {
    const { submitter } = scene.cluster;
    const faults = [...PROJECTOR_POINTS, ...LEDGER_POINTS].flatMap((point) =>
      (PASSAGES[point.replace(/\.\w+$/, "")] ?? [1]).map((passage) => `${point}=kill@${passage}`),
    );
    for (const fault of faults) await crashAt(scene, fault);
    const entries = await certifiedEntries(submitter);
    scene.expect(!entries.some(({ type }) => type === "gap"), "the ledger has a gap");
    scene.figures["kills"] = faults.length;
  },
});

async function crashAt(scene: Scene, fault: string): Promise<void> {
  const { submitter, places, nodes } = scene.cluster;
  const [trustee] = nodes;
  await submitter.stop();
  if (fault.includes("refill")) await rowsOf(places, EMPTY_LEDGER);
  const death = scene.diesAsMeant(submitter);
  // It may die before it is ready.
  await submitter.start({ env: { CHAOS_FAULT_POINT: fault } }).catch((error: unknown) => {
    if (!String(error).includes("SIGKILL")) throw error;
  });
  await scene.comes(() => !submitter.running, `the fault point ${fault} to be met`, WAIT);
  await submitter.kill();
  await death;
  scene.say(`killed at ${fault}`);
  await submitter.start();
  const size = Math.max(await certifiedSize(trustee), await certifiedSize(submitter));
  const goesOn = async (): Promise<boolean> => (await certifiedSize(trustee)) > size;
  await scene.comes(goesOn, `a certified checkpoint after ${fault}`, WAIT);
}

/** The runbook's way to have the writer fetch all from the trustees. */
const EMPTY_LEDGER =
  "TRUNCATE ledger_tile, ledger_due; DELETE FROM ledger_document WHERE path NOT LIKE 'history/%'; UPDATE ledger_head SET head = NULL";
