// Finds the set-ups that work, but can lose the bridge's money. `bridge deploy` and `bridge check`
// fail for them. `bridge configure` does not, because a bridge that holds money needs its watches.

import { DISPATCH_TOPIC, finalizedDepth, hasSelector, JOB_TOPIC } from "@quorate/bridge/chain";
import { type DoctorCheck, notChecked, probe, verdicts } from "../../doctor/check.ts";
import { DELAY_SECONDS_MIN, whyNoMultisig } from "../payments/owner/safe-settings.ts";
import type { BridgeAccess } from "./compare.ts";

const SET_RESULT = "setResult(string,string,uint256)";

/** `approvals.ts` has the risks of a guard's approvals. */
export async function checkRisks(access: BridgeAccess): Promise<readonly DoctorCheck[]> {
  return [
    ...checkGuard(access),
    ...(await checkOwner(access)),
    ...(await checkRecorder(access)),
    ...(await checkConfirmations(access)),
  ];
}

function checkGuard({ file: { bridge, topic } }: BridgeAccess): readonly DoctorCheck[] {
  if (bridge.guard === undefined) {
    // These adapters hold no funds, and another verifier must agree with them.
    if (topic === DISPATCH_TOPIC || topic === JOB_TOPIC) return [];
    return [
      verdicts("guard").fail(
        "there is none, so one forgery with a threshold of stolen trustee keys takes all funds at once",
        "use a contract that inherits QuorateApprovalGuard, as in docs/bridge/bridge.md",
      ),
    ];
  }
  if (bridge.guard.delay >= DELAY_SECONDS_MIN) return [];
  return [
    verdicts("guard.delay").fail(
      "the delay leaves the watches little time to detect a theft",
      "set at least 1h, and see docs/bridge/theft.md",
    ),
  ];
}

async function checkOwner(access: BridgeAccess): Promise<readonly DoctorCheck[]> {
  const { guard, cluster, destination } = access.file.bridge;
  if (guard === undefined) return [];
  const { owner } = guard;
  const refuse = (detail: string): readonly DoctorCheck[] => [
    verdicts("guard.owner").fail(detail, `name a multisig on chain ${destination.chainId}`),
  ];
  const risk = await whyNoMultisig(access.chains.destination, owner);
  if (risk !== null) return refuse(risk);
  if (owner === cluster?.recorder || access.allowances.some(({ asset }) => asset === owner))
    return refuse(
      `${owner} is the recorder or a token, which makes no calls, so a pause would lock the funds for ever`,
    );
  return [];
}

async function checkRecorder({ file, chains }: BridgeAccess): Promise<readonly DoctorCheck[]> {
  const recorder = file.bridge.cluster?.recorder;
  if (recorder === undefined) return [];
  if (!(await hasSelector(chains.destination, recorder, SET_RESULT))) return [];
  return [
    verdicts("cluster.recorder").fail(
      `${recorder} is a MockQuorateRecorder, with which anyone can forge a deposit`,
      "name the trustees' recorder",
    ),
  ];
}

/** A number of confirmations must reach the source chain's finalized block, if it names one. */
async function checkConfirmations({ file, chains }: BridgeAccess): Promise<readonly DoctorCheck[]> {
  const { finality, chainId } = file.bridge.source;
  if (finality.kind !== "confirmations") return [];
  const depth = await probe((signal) => finalizedDepth(chains.source, { signal }));
  if (!depth.ok)
    return [
      verdicts("source.finality").fail(
        `can't be compared with the chain's finalized block: ${depth.problem}`,
        "repeat the command with working endpoints",
      ),
    ];
  if (depth.value === null)
    return [notChecked("source.finality", "the chain has no finalized block to compare with")];
  if (finality.blocks >= depth.value) return [];
  return [
    verdicts("source.finality").fail(
      `is ${finality.blocks}, but the finalized block of chain ${chainId} has ${depth.value} confirmations, so a reorg could undo a paid deposit`,
      'set it to "finalized"',
    ),
  ];
}
