// Lists the values of a bridge file that no tool can verify, each with its effect, for the user to
// confirm.

import { bareName, DISPATCH_TOPIC, integerOf, JOB_TOPIC } from "@quorate/bridge/chain";
import { formatAmount } from "@quorate/bridge/deposits";
import { withChecksum } from "@quorate/evm";
import type { Bridge } from "@quorate/platform/settings";
import { fields } from "../../shell/table.ts";
import type { Output } from "../../shell/terminal.ts";
import type { BridgeFile } from "../bridge-file.ts";
import { durationOf } from "../payments/words.ts";
import { argumentNamed } from "./adapter-path.ts";
import type { BridgeCluster } from "./cluster-of-bridge.ts";
import type { BridgeAccess } from "./compare.ts";

type Confirmation = [key: string, statement: string];

const DAY_SECONDS = 86_400n;
/**
 * The arguments that need no confirmation, because they are checked against the cluster or another
 * contract.
 */
const COMPARED = new Set([
  "approvalsRequired",
  "bridge",
  "confirmationsMax",
  "receiveLibrary",
  "remoteBridge",
  "sourceDecimals",
]);

export function tellConfirmations(
  access: BridgeAccess,
  cluster: BridgeCluster | null,
  out: Output,
): void {
  const { bridge } = access.file;
  const confirmations = [
    ...onSource(bridge),
    ...onChains(bridge),
    ...(cluster === null ? onCluster(bridge) : onClusterFile(cluster)),
    ...onGuard(access),
    ...onArguments(bridge),
    ...onAdapter(access.file),
  ];
  out.note(`\nNo tool can check these, so confirm each one:\n${fields(confirmations)}`);
}

function* onSource({ source }: Bridge): Iterable<Confirmation> {
  const { address, chainId, startBlock, endBlock, where, sharedWith = [] } = source;
  yield [
    "source.address",
    `${withChecksum(address)} on chain ${chainId} is the contract that your users call`,
  ];
  yield [
    "source.startBlock",
    `no deposit before block ${startBlock} needs paying, and no other consumer pays the later ones`,
  ];
  if (endBlock !== undefined)
    yield [
      "source.endBlock",
      `a successor pays the deposits after block ${endBlock}, or there are none`,
    ];
  if (where !== undefined)
    yield [
      "source.where",
      `the only logs that need paying are those that match ${JSON.stringify(where)}`,
    ];
  if (sharedWith.length > 0)
    yield ["source.sharedWith", `${sharedWith.join(", ")} may pay the same deposits a second time`];
}

function* onChains(bridge: Bridge): Iterable<Confirmation> {
  const afterReorg = {
    source: "a deposit could be paid and then vanish",
    destination: "a payment could vanish and not be repeated",
  };
  for (const side of ["source", "destination"] as const) {
    const { chainId, finality, quiet } = bridge[side];
    if (finality.kind !== "finalized") {
      const block =
        finality.kind === "confirmations"
          ? `block with ${finality.blocks} confirmations`
          : "safe block";
      yield [
        `${side}.finality`,
        `chain ${chainId} never replaces a ${block}, or ${afterReorg[side]}`,
      ];
    }
    if (quiet)
      yield [
        `${side}.quiet`,
        `chain ${chainId} makes no empty blocks, and stalled endpoints need no alert`,
      ];
  }
  const { leastTipGwei } = bridge.destination;
  if (leastTipGwei !== undefined)
    yield [
      "destination.leastTipGwei",
      `every transaction should tip at least ${leastTipGwei} gwei per gas`,
    ];
}

function* onCluster({ cluster }: Bridge): Iterable<Confirmation> {
  if (cluster === undefined) return;
  yield ["cluster.id", `the trustees' cluster is named ${cluster.id}. --cluster checks that`];
  yield [
    "cluster.recorder",
    `${withChecksum(cluster.recorder)} is the trustees' recorder, which decides what is paid`,
  ];
}

function* onClusterFile({ fileFingerprint }: BridgeCluster): Iterable<Confirmation> {
  if (fileFingerprint !== null)
    yield ["cluster", `the trustees have joined with the fingerprint ${fileFingerprint}`];
}

function* onGuard({ file, allowances }: BridgeAccess): Iterable<Confirmation> {
  const { guard, destination } = file.bridge;
  if (guard === undefined) {
    yield ["guard", "there is none, so the keys of a threshold of trustees can forge any log"];
    return;
  }
  yield [
    "guard.owner",
    `${withChecksum(guard.owner)} is your multisig, and has made a call on chain ${destination.chainId}. It can take all funds`,
  ];
  yield [
    "guard.delay",
    `a person answers an alert within ${durationOf(guard.delay)}, also at weekends`,
  ];
  yield [
    "guard.guardians",
    `${Object.keys(guard.guardians).join(", ")}: each holds its key, and doctor shows its watch as healthy`,
  ];
  if (guard.mints)
    yield ["guard.mints", "the guard mints what it pays, so an empty balance needs no alert"];
  for (const { key, capacity, refillSeconds, unit } of allowances) {
    const daily = (capacity * DAY_SECONDS) / BigInt(refillSeconds);
    yield [
      key,
      `you can afford a theft of ${formatAmount(capacity, unit)} at once, and ${formatAmount(daily, unit)} more each day until a pause`,
    ];
  }
}

function* onAdapter({ topic, bridge }: BridgeFile): Iterable<Confirmation> {
  if (argumentNamed(bridge.arguments, "remoteBridge") !== undefined)
    yield [
      "installation",
      "the token's owner is able to change its links; otherwise the gateway can never be replaced",
    ];
  if (topic === JOB_TOPIC)
    yield [
      "installation",
      "a monitored relay will run, because only a relay reports a blocked channel",
    ];
  if (topic !== DISPATCH_TOPIC && topic !== JOB_TOPIC) return;
  const tool = topic === DISPATCH_TOPIC ? "hyperlane warp apply" : "lz:oapp:wire";
  yield [
    "installation",
    `once the adapter is installed, the configuration of ${tool} lists it, because otherwise that tool removes it`,
  ];
  yield [
    "installation",
    "the owner knows that removing the adapter delivers every forgery that it has stopped",
  ];
}

function* onArguments(bridge: Bridge): Iterable<Confirmation> {
  if (argumentNamed(bridge.arguments, "sourceDecimals") !== undefined)
    yield [
      "arguments.sourceDecimals",
      "users know that a remainder below the paid token's smallest unit is never paid",
    ];
  for (const [name, value] of Object.entries(bridge.arguments)) {
    if (COMPARED.has(bareName(name))) continue;
    const isNumber = integerOf(value) !== null;
    const meaning = isNumber
      ? "is in the contract's unit, such as a token's smallest one"
      : "is the intended value";
    yield [`arguments.${name}`, `${JSON.stringify(value)} ${meaning}`];
  }
}
