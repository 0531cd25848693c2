import { createMemoryLedgerStore, sampleLedger } from "@quorate/ledger";
import { simVerify, simVoteSigner } from "@quorate/testkit";
import { expect, test } from "vitest";
import { ledgerIds } from "./id-sources.ts";

/** With one vote in a frame, each id has seven entries, so 40 ids fill more than one file. */
const ledgerOf = (transactions) =>
  sampleLedger({ transactions, frameVotes: 1, signerOf: simVoteSigner }, { verify: simVerify });

async function idsOf(own, others) {
  const pages = ledgerIds(own, others).pages({ signal: new AbortController().signal });
  return (await Array.fromAsync(pages)).flat();
}

test("the ledger names each id, whether the node's copy or only its source has it", async () => {
  const [short, long] = [await ledgerOf(40), await ledgerOf(80)];
  const down = { name: "down", read: () => Promise.reject(new Error("it does not answer")) };
  const all = Array.from({ length: 80 }, (_, i) => `sample-${i}`);
  // A decision and a final result name each id, and no entry is read twice.
  const twice = [...all, ...all].sort();
  expect((await idsOf(long, [])).sort()).toEqual(twice);
  expect((await idsOf(short, [down, long])).sort()).toEqual(twice);
  expect((await idsOf(createMemoryLedgerStore(), [long])).sort()).toEqual(twice);
  await expect(idsOf(short, [down])).rejects.toThrow("it does not answer");
});
