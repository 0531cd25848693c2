import { SILENT } from "@quorate/core/ports";
import { SimClock, txIdOf } from "@quorate/testkit";
import { expect, test } from "vitest";
import { CLUSTER, CONTRACT } from "../testing/scripted-chain.ts";
import { createRecordFinder } from "./record-finder.ts";

test("a search that waits for an earlier one ends with its own signal", async () => {
  const answer = Promise.withResolvers();
  const asked = [];
  const recordsOf = (txIds) => {
    asked.push(...txIds);
    return answer.promise;
  };
  const { clusterId } = CLUSTER.set;
  const find = createRecordFinder(
    { rpcUrls: ["http://127.0.0.1:1"], chainId: 1, contractAddress: CONTRACT, clusterId },
    { clock: new SimClock(), logger: SILENT, chain: { recordsOf } },
  );
  const slow = find([txIdOf("slow")], {});
  const client = new AbortController();
  const queued = find([txIdOf("queued")], { signal: client.signal });
  client.abort(new Error("the client has left"));
  await expect(queued).rejects.toThrow("the client has left");

  answer.resolve([null]);
  await Promise.all([slow, find([txIdOf("next")], {})]);
  expect(asked).toEqual(["slow", "next"]);
}, 5_000);
