import assert from "node:assert/strict";
import type { LocalNode } from "@quorate/dev/cluster";
import type { AdditionSteps } from "./addition.ts";
import type { OldCluster } from "./old-cluster.ts";

const VALUE = "7";
export const ANSWERED = "answered-by-old";
/** Two nodes get its value under the old release, and the third only after the upgrade. */
const CARRIED = "carried-over";
const MIXED = "asked-while-mixed";

/** Backends with the old client ask questions before, during and after the upgrade. */
export async function questions(drill: OldCluster): Promise<AdditionSteps> {
  const { stage, nodes } = drill;
  // The checker accepts only results that it has been told of.
  for (const name of [ANSWERED, CARRIED, MIXED]) stage.load.offer(`${name}:1`, [], VALUE);
  await give(drill, ANSWERED, nodes);
  await give(drill, CARRIED, nodes.slice(0, 2));
  await expectAnswered(drill, ANSWERED, nodes);
  return {
    whileMixed: async () => {
      // Exactly t values, so that the result needs nodes of both releases.
      await give(drill, MIXED, nodes.slice(1));
      await expectAnswered(drill, MIXED, nodes.slice(1));
    },
    afterUpgrade: async () => {
      await give(drill, CARRIED, nodes.slice(2, 3));
      await expectAnswered(drill, CARRIED, nodes.slice(0, 3));
      await expectAnswered(drill, ANSWERED, nodes);
    },
  };
}

async function give(drill: OldCluster, name: string, nodes: readonly LocalNode[]): Promise<void> {
  await Promise.all(nodes.map((node) => drill.oldApi.createNodeClient(node).give(name, VALUE)));
}

async function expectAnswered(
  { oldApi, until }: OldCluster,
  name: string,
  nodes: readonly LocalNode[],
): Promise<void> {
  for (const node of nodes) {
    const read = () => oldApi.createNodeClient(node).question(name);
    await until(`${name} at ${node.name}`, async () => (await read()).state === "answered");
    assert.partialDeepStrictEqual((await read()).result, { value: VALUE, attempt: 1 });
  }
}
