import { writeFileSync } from "node:fs";
import { costOfCall } from "@quorate/bridge/chain";
import { openGuardian } from "@quorate/bridge/observer";
import { CallSender, createLocalSigner, GUARDIAN_GAS, paymentPolicy } from "@quorate/evm";
import { relaySchema } from "@quorate/platform/settings";
import { SimClock, scratchFile } from "@quorate/testkit";
import { describe, expect, onTestFinished, test } from "vitest";
import { APPROVAL_LIMITS } from "../../../packages/bridge/src/observer/watch/approvals/limits.ts";
import { GasBudget } from "../../../packages/bridge/src/relay/gas-budget.ts";
import { RelayState } from "../../../packages/bridge/src/relay/state.ts";
import { OWNER } from "../../e2e/matrix/chain/bridge.ts";
import { COIN, DELAY_SECONDS, GUARDIANS, GUARDS, openGuard } from "./guard-stage.ts";
import { expectPublished } from "./page.ts";
import { CHAIN_ID, FORKS } from "./vm-chain.ts";

const { signal } = new AbortController();

describe.each(FORKS)("at %s", (fork) => {
  test.for(GUARDS)("%s costs what is published", { tags: ["slow"] }, async (name) => {
    const { chain, deploymentGas, record, hold, approval, pause } = await openGuard(fork, name);
    const gasOf = async (call) => (await chain.transact(call)).gasUsed;
    const paid = await gasOf((await record(COIN)).present);
    const { logHash, present } = await record(100n * COIN);
    const held = await gasOf(present);
    const approvals = [];
    if (name.startsWith("Approval")) {
      for (const guardian of [0, 1]) approvals.push(await gasOf(approval([logHash], guardian)));
      const eight = await Array.fromAsync({ length: 8 }, hold);
      approvals.push(await gasOf(approval(eight)));
    }
    chain.timeSeconds += BigInt(DELAY_SECONDS);
    const released = await gasOf(present);
    const paused = await gasOf({ ...pause, gas: GUARDIAN_GAS.pause });
    expectPublished([`\`${name}\``, fork], [paid, held, released, paused, deploymentGas]);
    if (name === "ApprovalPayout") expectPublished([fork], approvals);
  });

  test("a default relay spends its whole daily gas on payments to new accounts", async () => {
    const { chain, record } = await openGuard(fork, "ApprovalPayout");
    const defaults = relaySchema.shape.sender.parse({});
    const { settings, dependencies } = chain.access;
    const sending = { signer: createLocalSigner(OWNER), policy: paymentPolicy(defaults) };
    const sender = new CallSender({ ...settings, ...sending, feeCapWei: COIN }, dependencies);
    const { present } = await record(COIN);
    const payment = await sender.simulate(present, {});
    expect(payment.kind).toBe("passes");
    const { gasUsed } = await chain.transact({ ...present, gas: payment.gasLimit });

    const state = new RelayState(":memory:", 0, "");
    onTestFinished(() => state.close());
    const budget = new GasBudget(defaults, { state, clock: new SimClock() });
    const options = { isRetry: false, slotSurcharge: await sender.readSlotSurcharge({}) };
    let grant = budget.grant(payment, options);
    for (; grant.kind === "charged"; grant = budget.grant(payment, options))
      budget.settle(grant, gasUsed);
    expect(grant.kind).toBe("exhausted");
  });

  test("a guardian's minimum gas, funds and budget cover first approvals", async () => {
    const { chain, hold, pause } = await openGuard(fork, "ApprovalPayout");
    const { settings, dependencies } = chain.access;
    const keyFile = scratchFile("guardian.key");
    writeFileSync(keyFile, GUARDIANS[0]!.privateKey, { mode: 0o600 });
    const guardian = openGuardian(
      { ...settings, signer: { kind: "keyFile" }, keyFile, feeCapGwei: 100 },
      { chainId: CHAIN_ID, consumer: pause.to },
      dependencies,
    );
    const holds = await Array.fromAsync({ length: 9 }, hold);
    // Approvals are estimated too low, as if another guardian had come first, and was then reorged.
    const estimate = chain.estimate.bind(chain);
    chain.estimate = async (call) => (call.to === undefined ? await estimate(call) : 30_000n);

    const first = await guardian.approve(holds.slice(0, 1), signal);
    const eight = await guardian.approve(holds.slice(1), signal);
    expect([first.kind, eight.kind]).toEqual(["approved", "approved"]);
    const surcharge = await guardian.readSlotSurcharge(signal);
    expect(surcharge > 0n).toBe(fork === "Amsterdam");
    expect(BigInt(9 * APPROVAL_LIMITS.gasPerItem) + 8n * surcharge).toBeGreaterThan(eight.gasUsed);

    const costOf = (call) => costOfCall(settings, { ...call, dataBytes: 100 }, dependencies);
    const required = await costOf({ gas: GUARDIAN_GAS.oneApproval, newSlots: 1n });
    expect(required).toBeGreaterThan(await costOf({ gas: first.gasUsed }));
  });
});
