import { alone } from "../../lib/attack/alone.ts";

/** Long enough to ask for signatures before the claim. */
const SETTLE_MS = 9_000;

export const scenario = alone({
  name: "alone-early-batch",
  summary:
    "who may write in the submitter's place asks for signatures as soon as t trustees have voted, and then a trustee votes against it: nobody signed before the claim, so what is aborted is not paid",
  protocol: { settleMs: SETTLE_MS },
  without: [
    {
      rule: "a trustee signs only what is claimed",
      module: "engine/src/certificates/cosigner.ts",
      text: "if (snapshot?.claim !== value) return err(`${txId} is not claimed for this value`);",
      instead: "",
    },
  ],
  act: async (stage, intruder) => {
    const { target } = stage;
    const evil = await stage.join();
    await stage.vote(target);
    const got = await intruder.collect({ [target]: 7n });
    stage.expect(got.signatures.size === 1, `${got.signatures.size - 1} signed before the claim`);
    stage.mustAbort.add(target);
    await evil.peer.publish([stage.message(evil.key, "8")]);
    await stage.comes(
      async () => (await stage.under("transaction_status/")).get(target) === "ABORTED_BYZANTINE",
      "the abort",
    );
    stage.expect(!(await intruder.deliver(got)), "the contract took what was aborted");
  },
});
