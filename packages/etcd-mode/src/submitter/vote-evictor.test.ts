import { expect, test } from "vitest";
import { names } from "../../../engine/src/testing/fixtures.ts";
import { VoteEvictor } from "./vote-evictor.ts";

test("old confirmed ids are forgotten, but not on etcd's word alone", async () => {
  const ids = names(2_400);
  const forged = ids[300];
  const recordsOf = async (txIds) => {
    if (txIds.includes(ids[0])) throw new Error("the endpoint is away");
    return txIds.map((txId) => (txId === forged ? null : { value: 7n }));
  };
  const forgotten = [];
  const evictor = new VoteEvictor({ chain: { recordsOf }, forget: (id) => forgotten.push(id) });
  const changes = ids.map((txId) => ({ kind: "status", txId, status: "CONFIRMED" }));
  evictor.onChanges({ revision: 1n, changes });
  await expect.poll(() => forgotten).toEqual(ids.slice(200, 400).filter((id) => id !== forged));
});
