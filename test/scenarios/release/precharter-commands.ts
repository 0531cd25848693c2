import assert from "node:assert/strict";
import { dirname } from "node:path";
import { VERSION } from "@quorate/settings/version";
import { buildPrecharter, commandLine, type Release } from "../../release/lib/releases.ts";
import { underAttack } from "../lib/attack/attack.ts";
import { type Stage, TARGET } from "../lib/attack/stage.ts";
import { onStage } from "../lib/on-stage.ts";
import type { Scenario } from "../lib/scenario.ts";

export const scenario: Scenario = {
  name: "precharter-commands",
  summary:
    "the pre-charter release's own vote, status, tx and bans ask today's node: they work with a token, and are refused without one",
  short: false,
  play: async (context) => {
    const old = await buildPrecharter(context.say);
    return await onStage(context, underAttack(), async (stage) => {
      const cli = oldCommandLine(old, stage);
      await voteAndRead(stage, cli);
      await readBan(stage, cli);
      await expectRefusals(cli);
    });
  },
};

const PAID = "paid";
const LARGEST = "18446744073709551615";

type OldCommandLine = ReturnType<typeof oldCommandLine>;

/** The old `quorate`, typed in the folder of the first node. */
function oldCommandLine(old: Release, stage: Stage) {
  const { url, configFile } = stage.node("trustee-1");
  const { attempt } = commandLine(old, dirname(configFile));
  /** @returns all that it prints */
  const withoutToken = async (exitCode: number, ...words: readonly string[]): Promise<string> => {
    const { code, output } = await attempt(...words, "--node", url);
    assert.equal(code, exitCode, `quorate ${words.join(" ")} exits with ${code}: ${output}`);
    // That release checks few fields of an answer, and prints a missing one like this.
    assert.doesNotMatch(output, /undefined|NaN|\[object|TypeError/);
    return output;
  };
  const run = (exitCode: number, ...words: readonly string[]): Promise<string> =>
    withoutToken(exitCode, "--token-file", "vote.token", ...words);
  return { run, withoutToken };
}

/** Each line must be in the output, where columns may have any width. `…` stands for one word. */
function assertLines(output: string, lines: readonly string[]): void {
  for (const line of lines) {
    const words = line.split(" ").map((word) => (word === "…" ? "\\S+" : RegExp.escape(word)));
    assert.match(output, new RegExp(`^${words.join(" +")} *$`, "m"));
  }
}

async function voteAndRead(stage: Stage, { run }: OldCommandLine): Promise<void> {
  stage.say("vote and tx");
  // The threshold needs the vote of the old command line.
  await stage.vote(PAID, stage.honest.slice(1), LARGEST);
  const result = [
    `transaction ${PAID}`,
    "status CONFIRMED",
    `value ${LARGEST}`,
    "policy strict-abort",
    "epoch 1",
    ...stage.honest.map(({ name }) => `${name} ${LARGEST} …`),
  ];
  assertLines(await run(0, "vote", PAID, LARGEST, "--wait"), result);
  assertLines(await run(0, "tx", PAID), result);
  assert.match(await run(1, "vote", PAID, "1"), /the vote was refused \(ALREADY_VOTED\)/);
  assert.match(await run(1, "tx", "unknown"), /nobody has voted on unknown/);
}

async function readBan(stage: Stage, { run }: OldCommandLine): Promise<void> {
  stage.say("status and bans, after a double vote");
  assert.equal(await run(0, "bans"), "no trustee is banned");
  assertLines(await run(0, "vote", TARGET, "7"), [
    `trustee-1 voted 7 on ${TARGET}: RECORDED, status COLLECTING`,
  ]);
  const offender = await stage.join();
  const { name, peerId } = offender.key;
  stage.mustAbort.add(TARGET);
  await stage.cast(offender, "7");
  await stage.strike(offender, [stage.message(offender.key, "8")]);
  await stage.caught(offender, "DOUBLE_VOTING");
  await stage.vote(TARGET, stage.honest.slice(1));

  assertLines(await run(0, "bans", "--lifted"), [
    `${name} … DOUBLE_VOTING PROOF ${peerId} ${TARGET}/${peerId}/DOUBLE_VOTING`,
  ]);
  assertLines(await run(0, "tx", TARGET), [
    "status ABORTED_BYZANTINE",
    `DOUBLE_VOTING ${name} PROOF`,
  ]);
  assertLines(await run(0, "status"), [
    `node trustee-1 (${stage.node("trustee-1").peerId})`,
    `cluster ${stage.cluster.clusterId}, epoch 1`,
    "threshold 4 of 5",
    `version ${VERSION}`,
    "ready yes",
    ...stage.honest.map((node) => `${node.name} online ${VERSION} … ${node.peerId}`),
    `${name} banned: DOUBLE_VOTING … … ${peerId}`,
  ]);
}

/** What let one party act alone answers with its replacement. */
async function expectRefusals({ run, withoutToken }: OldCommandLine): Promise<void> {
  assert.match(await withoutToken(1, "vote", "no-token", "1"), /quorate token create/);
  assert.match(await run(1, "tx", "no-token"), /nobody has voted on no-token/);
  const lift = await run(1, "ban", "lift", "trustee-5", "--reason", "alone");
  assert.match(lift, /no ban was lifted.*quorate approve/);
}
