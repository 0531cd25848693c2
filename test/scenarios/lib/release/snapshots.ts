import { quorumSizeOf } from "@quorate/bft-mode/consensus";
import { snapshotsIn } from "../check/log-files.ts";
import type { AdditionSteps } from "./addition.ts";
import type { OldCluster } from "./old-cluster.ts";

/** A snapshot follows each 512 KiB of blocks. Long ids fill these with few results. */
const FILLING = { idsAtOnce: 40, padding: "x".repeat(110) };

/** The old release takes a snapshot of its history, and both releases then add a layer to it. */
export async function snapshots(drill: OldCluster): Promise<AdditionSteps> {
  await certifySnapshot(drill, "old");
  // Neither release has a quorum alone, so both must have signed the same manifest.
  return { whileMixed: () => certifySnapshot(drill, "mixed") };
}

/** Fills blocks until a new snapshot is taken, and waits until each node holds a quorum's signatures. */
async function certifySnapshot(drill: OldCluster, name: string): Promise<void> {
  const { stage, nodes, path, until } = drill;
  const heldByEach = () => nodes.map((node) => snapshotsIn(path(node.name, "blocks")));
  const newest = Math.max(...heldByEach().flatMap((held) => held.map(({ height }) => height)));
  const newByEach = () => heldByEach().map((held) => held.find(({ height }) => height > newest));
  stage.say("filling blocks for a snapshot");
  const load = stage.putLoad({ rate: 0 });
  load.start();
  // The next ids wait for the answers to the last, so no machine is overloaded.
  await until("a snapshot", () => {
    if (newByEach().some((snapshot) => snapshot !== undefined)) return true;
    if (load.unanswered > 0) return false;
    for (let i = 0; i < FILLING.idsAtOnce; i++)
      load.offer(`${name}-${FILLING.padding}-${load.offered.length}`);
    return false;
  });
  await until("a certified snapshot on each node", () =>
    newByEach().every((snapshot) => (snapshot?.signers ?? 0) >= quorumSizeOf(nodes.length)),
  );
  const roots = new Set(newByEach().map((snapshot) => snapshot?.root));
  stage.expect(roots.size === 1, `the nodes' snapshots differ: ${[...roots].join(", ")}`);
  await stage.reached(load.offered.at(-1).txId, "confirmed");
}
