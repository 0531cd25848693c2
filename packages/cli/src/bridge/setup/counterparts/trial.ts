// Finds out what a deposit pays by running the source's and the consumer's code in a simulation.

import {
  argumentFilterOf,
  isKept,
  type Overpayment,
  type PaymentTrialResult,
  readAssetUnit,
  simulateDelivery,
  simulateDeposit,
  simulatePayment,
  type TrialAsset,
  type TrialHold,
  type TrialPayment,
} from "@quorate/bridge/chain";
import { formatAmount } from "@quorate/bridge/deposits";
import { ChainError } from "@quorate/core/ports";
import { type DoctorCheck, verdicts } from "../../../doctor/check.ts";
import { type Consumer, contractAddressOf, readSetting } from "./consumer.ts";

export interface Trial {
  /** The payment for one whole deposited token, or why it is unknown. */
  readonly payment: TrialPayment | TrialHold | { readonly kind: "unknown"; readonly why: string };
  /** Problems that the simulation found, other than a wrong amount. */
  readonly findings: readonly DoctorCheck[];
}

const unknown = (why: string, ...findings: readonly DoctorCheck[]): Trial => ({
  payment: { kind: "unknown", why },
  findings,
});

/** @param paidAsset the asset that the consumer names, if any */
export async function tryDeposit(
  consumer: Consumer,
  deposited: TrialAsset | null,
  paidAsset: string | undefined,
): Promise<Trial> {
  if (deposited === null || deposited.address === consumer.file.bridge.source.address)
    return unknown("the source shows no token() with decimals, so no deposit can be simulated");
  try {
    const remoteBridge = contractAddressOf(await readSetting(consumer, "remoteBridge"));
    return remoteBridge === null
      ? await simulateBoth(consumer, deposited, paidAsset)
      : await simulateGateway(consumer, remoteBridge, deposited, paidAsset);
  } catch (error) {
    if (!(error instanceof ChainError)) throw error;
    return unknown(`a trial deposit needs endpoints that offer eth_simulateV1 (${error.message})`);
  }
}

async function simulateBoth(
  { file, chains, allowances, deployed, plannedCode }: Consumer,
  asset: TrialAsset,
  paidAsset: string | undefined,
): Promise<Trial> {
  const { source, destination, cluster, guard } = file.bridge;
  const consumer = deployed ?? (plannedCode === undefined ? null : { creationData: plannedCode });
  if (consumer === null || cluster === undefined)
    return unknown("there is no consumer to simulate");
  const deposit = { source: source.address, topic: file.topic, asset };
  const log = await simulateDeposit(chains.source, deposit);
  if (log === null) return unknown("the source contract did not accept a simulated deposit");

  const assets: TrialAsset[] = [];
  for (const address of new Set([paidAsset ?? [], allowances.map((one) => one.asset)].flat())) {
    const { decimals } = await readAssetUnit(chains.at(address));
    if (decimals !== null) assets.push({ address, decimals });
  }
  const trial = {
    route: {
      sourceChainId: source.chainId,
      source: source.address,
      destinationChainId: destination.chainId,
    },
    consumer,
    recorder: cluster.recorder,
    functionName: destination.function ?? "present",
    assets,
    delaySeconds: guard?.delay ?? 0,
    guardians: Object.values<string>(guard?.guardians ?? {}),
  };
  const { outcome, overpayment } = await simulatePayment(chains.destination, trial, log);

  const findings: DoctorCheck[] = [];
  if (overpayment !== null) findings.push(await checkOfOverpayment(chains, overpayment));
  const filter = argumentFilterOf(source.event, source.where ?? {});
  if (filter.ok && !isKept(log, filter.value))
    findings.push(
      verdicts("source.where").warn(
        `a simulated deposit for an ordinary user does not match ${filter.value.text}, so it would never be paid`,
        "remove the filter, unless this route serves only those deposits",
      ),
    );
  if (outcome?.kind === "reverted" && outcome.isPermanent)
    findings.push(
      verdicts("source.event").fail(
        `the consumer reverts for the log of a simulated deposit, with ${outcome.reason}, so no deposit would be paid`,
        "the source must emit the event as the consumer reads it, with the same indexed arguments",
      ),
    );
  if (guard?.mints && outcome?.kind === "paid" && outcome.isFromBalance)
    findings.push(
      verdicts("guard.mints").warn(
        "is set, but the guard paid a simulated deposit from its own balance, so nothing would warn of an empty guard",
        "remove it, and repeat the check before you fund the guard",
      ),
    );
  return { payment: paymentOf(outcome), findings };
}

/** A gateway passes amounts on unchanged, so only its call to the bridge is simulated. */
async function simulateGateway(
  consumer: Consumer,
  remoteBridge: string,
  deposited: TrialAsset,
  token: string | undefined,
): Promise<Trial> {
  const { file, chains, address: gateway } = consumer;
  const bridge = contractAddressOf(await readSetting(consumer, "bridge"));
  if (gateway === null || bridge === null || token === undefined)
    return unknown("there is no gateway to simulate");
  const { decimals } = await readAssetUnit(chains.at(token));
  if (decimals === null) return unknown(`${token} has no view decimals()`);
  const amount = 10n ** BigInt(deposited.decimals);
  const outcome = await simulateDelivery(chains.destination, {
    gateway,
    bridge,
    sourceChainId: file.bridge.source.chainId,
    remoteBridge,
    token: { address: token, decimals },
    amount,
  });
  if (outcome?.kind === "paid") {
    // The gateway charges its allowance with the amount in the message.
    const overpayment = { asset: outcome.asset, named: amount, moved: outcome.amount };
    const isExcess = outcome.asset === token && outcome.amount > amount;
    const findings = isExcess ? [await checkOfOverpayment(chains, overpayment)] : [];
    return { payment: outcome, findings };
  }
  if (outcome === null || !outcome.isPermanent) {
    const reason = outcome === null ? "" : ` (it reverts with ${outcome.reason})`;
    return unknown(
      `the bridge paid no simulated transfer${reason}. It must be linked, and have funds or the right to mint`,
    );
  }
  return unknown(
    "the bridge can't mint",
    verdicts("arguments.bridge").fail(
      `the token refuses to mint for ${bridge}, with ${outcome.reason}, so a transfer would take the sender's tokens and never arrive`,
      "give the bridge the right to mint",
    ),
  );
}

async function checkOfOverpayment(
  chains: Consumer["chains"],
  { asset, named, moved }: Overpayment,
): Promise<DoctorCheck> {
  const unit = await readAssetUnit(chains.at(asset));
  // It has its own key, so that allowing another mismatch of the allowances does not allow this one.
  return verdicts("guard.overpayment").fail(
    `a simulated deposit takes ${formatAmount(moved, unit)}, but the guard's Paid event names ${formatAmount(named, unit)}, so the allowance does not limit a theft to its capacity`,
    "work out the whole amount in _paymentOf, and let _pay give away no more than that",
  );
}

function paymentOf(outcome: PaymentTrialResult["outcome"]): Trial["payment"] {
  if (outcome?.kind === "paid" || outcome?.kind === "held") return outcome;
  const why =
    outcome === null
      ? "a simulated deposit did not reach its recipient"
      : `the consumer reverts for a simulated deposit, with ${outcome.reason}`;
  return { kind: "unknown", why };
}
