import type { NodeSettings } from "@quorate/platform/settings";
import { checkVitals } from "./process/ask-vitals.ts";
import { type DoctorCheck, verdicts } from "./check.ts";

const MANUAL = "see docs/operate/hosting.md#behind-nat";

/**
 * Asks the running node whether other trustees can dial it. Dialling from the node's own machine
 * would prove nothing.
 */
export function askDialable({ api, network }: NodeSettings): Promise<DoctorCheck[]> {
  const addresses = network.announce.length > 0 ? network.announce : network.listen;
  return checkVitals(api, "dialable", ({ isDialable, relayed }) => [
    checkDialable(isDialable, addresses),
    ...checkRelayed(relayed),
  ]);
}

function checkDialable(isDialable: boolean | null, addresses: readonly string[]): DoctorCheck {
  const { ok, warn } = verdicts("dialable");
  if (isDialable === true) return ok("another trustee has dialled this node");
  if (isDialable === false)
    return warn(
      `other trustees can't dial this node at ${addresses.join(" ")}, so it only dials out`,
      `open or forward that port, and set network.announce to the address from outside: ${MANUAL}`,
    );
  return ok("unknown until another trustee has tried");
}

function checkRelayed(names: readonly string[]): DoctorCheck[] {
  if (names.length === 0) return [];
  const detail = `connected only through another trustee: ${names.join(", ")}`;
  return [verdicts("relayed").warn(detail, `one side must open its port to the other: ${MANUAL}`)];
}
