import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { appCommand } from "@quorate/dev/cluster";
import { expect, test } from "vitest";
import { newDirectory } from "./world.ts";

const ether = (amount) => `${amount}${"0".repeat(18)}`;

// Nodes, observers, the watch and the relay are real processes, and the guard is on a real EVM.
test("a watch pauses a guard during a theft, and a relay pays each honest deposit once", {
  timeout: 400_000,
}, async ({ signal }) => {
  const words = [...appCommand("@quorate/cli"), "demo", "--theft", "--order=trustees", "--json"];
  const cwd = await newDirectory();
  const { stdout } = await promisify(execFile)(process.execPath, words, { cwd, signal });
  expect(JSON.parse(stdout).theft).toMatchObject({
    clusters: ["demo-robbed", "demo-successor"],
    forgedWei: ether(905),
    lostWei: ether(5),
    depositedWei: ether(3),
    paidWei: ether(3),
    pauses: 1,
    forgedHold: { approvals: 4, refusal: "MissingApprovals" },
    reported: [
      expect.stringMatching(
        /^PaymentRefuted: .* trustee-5 says: the (payment|hold) .* 0x0{63}[12] /,
      ),
      expect.stringMatching(/^GuardPaused: .* says: paused by 0x\w{40}, .* guardian of trustee-5$/),
    ],
  });
});
