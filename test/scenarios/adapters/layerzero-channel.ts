import assert from "node:assert/strict";
import { SILENT } from "@quorate/core/ports";
import { waitUntil } from "@quorate/dev/servers";
import { relaySchema } from "@quorate/platform/settings";
import { createMetrics, systemClock } from "@quorate/platform/telemetry";
import { concat, keccak256, zeroHash } from "viem";
import { composeRelay } from "../../../packages/bridge/src/relay/compose.ts";
import { Relay } from "../../../packages/bridge/src/relay/relay.ts";
import { RelayState } from "../../../packages/bridge/src/relay/state.ts";
import { setChannelStage } from "../lib/adapters/channel-stage.ts";
import type { Scenario } from "../lib/scenario.ts";

type Stage = Awaited<ReturnType<typeof setChannelStage>>;

export const scenario: Scenario = {
  name: "layerzero-channel",
  summary:
    "the commands deploy both halves of a DVN, report each state of a packet on LayerZero's contracts, and recover a blocked channel",
  short: false,
  play: async (context) => {
    const stage = await setChannelStage(context);
    await deployBothHalves(stage);
    context.say("a packet without a job blocks the channel");
    await recoverFromGap(stage);
    context.say("the owner suspends a packet");
    const gas = await verifyAgain(stage);
    context.say("stolen keys spend a true packet's KEY");
    await displaceAtRepeatableDvn(stage);
    await displaceAtReleasedDvn(stage);
    return { problems: [], detail: { "gas of a presentation": gas } };
  },
};

async function expectEnd(command, code: number, words = /./): Promise<string> {
  const end = await command;
  assert.equal(end.code, code, end.text);
  assert.match(end.text, words);
  return end.stdout;
}

async function expectDeposit(stage: Stage, packet, expected: string): Promise<void> {
  const { code, stdout, text } = await stage.command("deposit", packet, "--json");
  const log = JSON.parse(stdout).logs?.[0];
  assert.equal(`${code} ${log?.stage} ${log?.delivery.state}`, expected, text);
}

function forgeryOf(packet) {
  const payloadHash = keccak256(concat([packet.guid, "0x0bad"]));
  const data = packet.log.data.replace(packet.payloadHash.slice(2), payloadHash.slice(2));
  return { ...packet, message: "0x0bad", payloadHash, log: { ...packet.log, data } };
}

async function deployBothHalves(stage: Stage): Promise<void> {
  const deploySource = (...flags) =>
    stage.deploy("QuorateDvnSource", "--send-library", stage.sendLibrary.address, ...flags);
  const change = (tree, source, args = {}) =>
    stage.saveBridge({
      ...tree,
      source: { ...tree.source, ...source },
      arguments: { ...tree.arguments, ...args },
    });
  const written = stage.bridge();
  await expectEnd(deploySource("--send-library", stage.sending.address), 2, /not a send library/);
  change(written, {}, { path: { ...written.arguments.path, origin: 1 } });
  await expectEnd(deploySource(), 2, /path.origin: is 1, but .* 30001/);
  change(written, { finality: "finalized" }, { confirmationsMax: 512 });
  await expectEnd(deploySource(), 2, /confirmationsMax is 512/);
  const address = await expectEnd(
    deploySource("--allow-mismatch", "source.finality", "--dry-run"),
    0,
  );
  assert.equal(stage.bridge().source.address, undefined);

  // A crash before the sending leaves the address in the file.
  change(written, { address });
  assert.equal(await expectEnd(deploySource(), 0), address);
  assert.equal(await expectEnd(deploySource(), 0, /deployed already/), address);
  change(stage.bridge(), { finality: "finalized" }, { confirmationsMax: 512 });
  await expectEnd(deploySource(), 2, /confirmationsMax of that contract is 2, not 512/);
  await expectEnd(stage.deploy("QuorateRepeatableDvn"), 2, /confirmationsMax/);

  stage.saveBridge(written);
  assert.equal(await expectEnd(deploySource(), 0), stage.bridge().source.address);
  await expectEnd(stage.deploy("QuorateRepeatableDvn"), 0, /lz:oapp:wire/);
  await stage.requireDvn();
}

/** The figure of the alert, at a relay that has just started. */
async function blockedSeconds(stage: Stage): Promise<number> {
  const settings = relaySchema.parse(stage.relaySettings());
  const metrics = createMetrics();
  const connections = composeRelay(settings, { clock: systemClock(), logger: SILENT, metrics });
  const state = new RelayState(":memory:", settings.source.startBlock, "");
  const relay = new Relay(settings, state, connections);
  const stop = new AbortController();
  while ((await relay.read(stop.signal)) === 0);
  const task = relay.tasks()["comparing the channel's nonces"](stop);
  const hasPolled = () => connections.problems.checks().some(({ name }) => name === "channel");
  await Promise.race([task, waitUntil(hasPolled, { what: "the relay's poll", timeoutMs: 60_000 })]);
  stop.abort();
  relay.measure();
  state.close();
  return Number(/^relay_channel_blocked_seconds\S* (\S+)/m.exec(await metrics.text())[1]);
}

async function recoverFromGap(stage: Stage): Promise<void> {
  const jobless = await stage.send({ hasJob: false });
  assert((await blockedSeconds(stage)) > 0, "the relay does not see the gap");
  const late = await stage.send();
  const next = await stage.send();
  await stage.present(next);
  await stage.commit(next);
  await expectDeposit(stage, next, "0 paid blocked");
  await expectEnd(
    stage.command("deposit", next, "--delivered"),
    1,
    /attested in 0x[^]*nonce 1 is not/,
  );
  await stage.asOwner("skip", jobless);
  await stage.asOwner("nilify", late, zeroHash);
  assert.equal(await blockedSeconds(stage), 0);
  await stage.execute(next);
  await expectEnd(stage.command("deposit", next, "--delivered", "--wait"), 0, /delivered:/);
  await stage.present(late);
  await stage.commit(late);
  await stage.execute(late);
  await expectDeposit(stage, late, "0 paid delivered");
}

async function verifyAgain(stage: Stage): Promise<number> {
  const packet = await stage.send();
  const { gasUsed } = await stage.present(packet);
  await stage.commit(packet);
  await stage.asOwner("nilify", packet, packet.payloadHash);
  await expectDeposit(stage, packet, "0 paid suspended");
  await stage.attestAsOther(packet);
  await expectEnd(stage.command("relay", packet), 0, /already/);
  await assert.rejects(stage.commit(packet), /LZ_ULN_Verifying/);
  await expectEnd(stage.command("relay", packet, "--again"), 0, /in transaction/);
  await stage.commit(packet);
  await stage.execute(packet);
  await stage.present(packet);
  await stage.attestAsOther(packet);
  await assert.rejects(stage.commit(packet), /reverted/, "a delivered packet was committed again");
  return Number(gasUsed);
}

async function displaceAtRepeatableDvn(stage: Stage): Promise<void> {
  const packet = await stage.send();
  const forged = forgeryOf(packet);
  await stage.present(forged, 2);
  await expectDeposit(stage, packet, "1 displaced pending");
  await expectEnd(stage.command("relay", packet), 1, /displaced/);
  await stage.record(packet);
  await expectDeposit(stage, packet, "1 recorded pending");
  await expectEnd(stage.command("relay", packet), 0, /in transaction/);
  await expectDeposit(stage, packet, "0 paid pending");
  await stage.attestAsOther(forged);
  await stage.commit(forged);
  await stage.execute(forged);
  await expectDeposit(stage, packet, "0 paid replaced");
}

/** The true log is recorded too, so the recorder does not show which one was presented. */
async function displaceAtReleasedDvn(stage: Stage): Promise<void> {
  stage.saveBridge({ ...stage.bridge(), deployment: undefined });
  await expectEnd(stage.deploy("QuorateDvn", "--another"), 0);
  await stage.requireDvn();
  const packet = await stage.send();
  await stage.record(packet);
  await stage.present(forgeryOf(packet), 2);
  await expectEnd(stage.command("relay", packet), 1, /displaced/);
  await stage.asOwner("skip", packet);
  await expectDeposit(stage, packet, "1 displaced discarded");
  const next = await stage.send();
  await stage.present(next);
  await stage.commit(next);
  await expectDeposit(stage, next, "0 paid pending");
  await expectEnd(stage.command("relay", next, "--again"), 1, /AlreadySpent/);
}
