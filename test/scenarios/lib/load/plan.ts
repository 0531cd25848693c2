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
  /** The load, as a share of the cluster's measured capacity. It is at most `perSecond`. */
  readonly share: number;
}

/** What is run. `factors` has each figure as specified, as played here, and their ratio. @param wanted what the caller asks for instead of what fits here */
export function planOf(
  specified: SpecifiedLoad,
  wanted: { readonly nodes?: number; readonly seconds?: number },
) {
  const nodes = wanted.nodes ?? specified.nodesHere;
  // The same share of the trustees as at full size.
  const threshold = Math.ceil((nodes * specified.threshold) / specified.nodes);
  const seconds = wanted.seconds ?? specified.secondsHere;
  const share = Math.round((nodes * specified.byzantine) / specified.nodes);
  // They leave as many as the threshold needs.
  const byzantine = Math.min(share, nodes - threshold);
  const factor = (wanted: number, here: number) => [wanted, here, here / wanted] as const;
  const factors = {
    nodes: factor(specified.nodes, nodes),
    threshold: factor(specified.threshold, threshold),
    seconds: factor(specified.seconds, seconds),
    ...(specified.byzantine > 0 && { "Byzantine nodes": factor(specified.byzantine, byzantine) }),
  };
  return { nodes, threshold, seconds, byzantine, factors };
}
