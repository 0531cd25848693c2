import { findEventInCode, readAssetUnit } from "@quorate/bridge/chain";
import { type DoctorCheck, verdicts } from "../../../doctor/check.ts";
import type { Consumer } from "./consumer.ts";

/**
 * Checks that the source's code contains the event's topic. A contract may compute a topic or read
 * it from storage, so a missing topic normally only warns. It fails if the source is a token,
 * because naming the token instead of the vault is the usual mistake.
 */
export async function compareSourceEvent({
  file,
  chains,
  source,
}: Consumer): Promise<readonly DoctorCheck[]> {
  const { ok, warn, fail, skip } = verdicts("source.address");
  const { address, event } = file.bridge.source;
  const presence = await findEventInCode(chains.source, address, file.topic);
  if (presence === "present") return [ok("its code has the topic of source.event")];
  const { decimals, symbol } = await readAssetUnit(source);
  const subject = decimals === null ? address : `the token ${symbol ?? "contract"} at ${address}`;
  if (presence === "unknown")
    return [skip(`${subject} may be a proxy. Confirm that it emits ${event}`)];
  const detail = `the code of ${subject} lacks the event ${event}. If it does not emit that event, no deposit is paid`;
  const advice = "name the contract that emits the event, such as the vault";
  return [decimals === null ? warn(detail, advice) : fail(detail, advice)];
}
