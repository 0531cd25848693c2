import { localOrigin } from "@quorate/core/ports";
import type { NodeSettings } from "@quorate/platform/settings";
import { type DoctorCheck, notChecked, probe, verdicts } from "./check.ts";

const MANUAL = "see docs/operate/hosting.md#behind-nat";

/**
 * Asks the running node whether other trustees can dial it. Dialling from the node's own machine
 * would prove nothing.
 */
export async function askDialable({ api, network }: NodeSettings): Promise<DoctorCheck[]> {
  const url = `${localOrigin(api.host, api.port)}/metrics`;
  const metrics = await probe(async (signal) => (await fetch(url, { signal })).text());
  if (!metrics.ok) return [notChecked("dialable", metrics.problem)];
  const addresses = network.announce.length > 0 ? network.announce : network.listen;
  return [checkDialable(metrics.value, addresses), ...checkRelayed(metrics.value)];
}

function checkDialable(metrics: string, addresses: readonly string[]): DoctorCheck {
  const { ok, warn } = verdicts("dialable");
  const value = /^gossip_dialable (\S+)$/m.exec(metrics)?.[1];
  if (value === "1") return ok("another trustee has dialled this node");
  if (value === "0")
    return warn(
      `other trustees can't dial this node at ${addresses.join(" ")}, so it only dials out`,
      `open or forward that port, and set network.announce to the address from outside: ${MANUAL}`,
    );
  return ok("unknown until another trustee has tried");
}

function checkRelayed(metrics: string): DoctorCheck[] {
  const names = metrics.match(/(?<=^trustee_relayed\{node=")[\w.-]+(?="\} 1$)/gm);
  if (names === null) return [];
  const detail = `connected only through another trustee: ${names.join(", ")}`;
  return [verdicts("relayed").warn(detail, `one side must open its port to the other: ${MANUAL}`)];
}
