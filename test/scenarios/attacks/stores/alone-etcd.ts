import { createNodeClient } from "@quorate/api";
import { txIdOf } from "@quorate/testkit";
import { alone } from "../../lib/attack/alone.ts";

export const scenario = alone({
  name: "alone-etcd",
  summary:
    "etcd forgets that a transaction was aborted for good, and shows it as decided and claimed, with the genuine votes: who has signed the abort signs no result, and nothing is paid",
  short: true,
  without: [
    {
      rule: "who has signed an abort signs no result",
      module: "engine/src/certificates/cosigner.ts",
      text: "const { journal, verify, heard } = this.#deps;",
      instead: `
        const { verify, heard } = this.#deps;
        const isResult = (outcome) => outcome?.kind === "result";
        const journal = {
          get: (txId) => [this.#deps.journal.get(txId)].find(isResult),
        };
      `,
    },
    {
      rule: "nor does it when the others have signed one meanwhile",
      module: "engine/src/certificates/cosigner.ts",
      text: `if (batch.kind === "results" && aborted.length > 0) return "it is aborted meanwhile";`,
      instead: "",
    },
  ],
  act: async (stage, intruder) => {
    const { target, honest } = stage;
    const evil = await stage.join();
    stage.mustAbort.add(target);
    await evil.peer.publish([stage.message(evil.key, "8")]);
    await stage.recorded(target, evil.key.name);
    await stage.vote(target);
    const isFinal = async (node: (typeof honest)[number]): Promise<boolean> =>
      (await createNodeClient(node).transaction(target))?.final === true;
    await stage.comes(
      async () => (await Promise.all(honest.map(isFinal))).every(Boolean),
      "all to say that it is aborted for good",
    );
    const { snapshot } = await intruder.store.read(txIdOf(target));
    const genuine = intruder.votes(target, 7n).flatMap((vote) => {
      const stored = snapshot.votes.get(vote.vote.nodeId);
      return stored === undefined || stored.vote.value !== 7n ? [] : [{ ...vote, ...stored }];
    });
    await intruder.erase(target);
    await intruder.pretend(genuine, "SUBMITTED");
    const got = await intruder.collect({ [target]: 7n });
    stage.expect(got.signatures.size === 1, `${got.signatures.size - 1} signed both outcomes`);
    stage.expect(!(await intruder.deliver(got)), "the contract took what was aborted");
  },
});
