/** A load at its full size. */
export interface SpecifiedLoad {
  readonly nodes: number;
  readonly threshold: number;
  readonly perSecond: number;
  readonly seconds: number;
  readonly byzantine: number;
  /** What fits on one small machine without asking it for more processes than it can schedule. */
  readonly nodesHere: number;
  readonly secondsHere: number;
  /** Share of what the machine could do at its utmost that is asked of it. */
  readonly share: number;
}

/** CPU of all nodes for one vote at one node, in ms, on a machine that verifies a signature in `VERIFY_MICROS`. From `npm run bench`. */
const DELIVERY_MS = 0.45;
const VERIFY_MICROS = 111;
const RATE_MIN = 1;

/** What is run. `factors` has each figure as specified, as played here, and their ratio. @param wanted what the caller asks for instead of what fits here */
export function planOf(
  specified: SpecifiedLoad,
  machine: { readonly cpus: number; readonly verifyMicros: number },
  wanted: { readonly nodes?: number; readonly perSecond?: number; readonly seconds?: number },
) {
  const nodes = wanted.nodes ?? specified.nodesHere;
  // The same share of the trustees as at full size.
  const threshold = Math.ceil((nodes * specified.threshold) / specified.nodes);
  const slower = Math.max(1, machine.verifyMicros / VERIFY_MICROS);
  // Each of N votes on a transaction is work for each of N nodes.
  const utmost = (machine.cpus * 1_000) / (nodes * nodes * DELIVERY_MS * slower);
  const fits = Math.max(RATE_MIN, Math.round(specified.share * utmost));
  const perSecond = wanted.perSecond ?? Math.min(specified.perSecond, fits);
  const seconds = wanted.seconds ?? specified.secondsHere;
  const share = Math.round((nodes * specified.byzantine) / specified.nodes);
  // They leave as many as the threshold needs.
  const byzantine = Math.min(share, nodes - threshold);
  const factor = (wanted: number, here: number) => [wanted, here, here / wanted] as const;
  const factors = {
    nodes: factor(specified.nodes, nodes),
    threshold: factor(specified.threshold, threshold),
    "transactions a second": factor(specified.perSecond, perSecond),
    seconds: factor(specified.seconds, seconds),
    ...(specified.byzantine > 0 && { "Byzantine nodes": factor(specified.byzantine, byzantine) }),
  };
  return { nodes, threshold, perSecond, seconds, byzantine, factors };
}
