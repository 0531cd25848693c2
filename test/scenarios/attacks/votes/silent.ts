import { waitUntil } from "@quorate/devkit";
import { attack } from "../../lib/attack/attack.ts";

const DEADLINE_MS = 1_500;
const JUDGED_TIMEOUT_MS = 15_000;
const ROUNDS = 3;

export const scenario = attack({
  name: "silent",
  summary:
    "a trustee votes on nothing, three transactions in a row: recorded at each deadline, never banned; every transaction goes on without it",
  protocol: { deadlineMs: DEADLINE_MS },
  act: async (stage) => {
    const { peerId } = stage.node("trustee-5");
    for (let i = 1; i <= ROUNDS; i++) {
      const txId = `${stage.target}-${i}`;
      await stage.vote(txId);
      await stage.reached(txId);
      await waitUntil(
        async () => (await stage.under(`violations/${txId}/`)).has(`${peerId}/SILENT_FAILURE`),
        { timeoutMs: JUDGED_TIMEOUT_MS, what: `the silence on ${txId}` },
      );
    }
    await stage.round();
  },
});
