import { specifiedLoad } from "../lib/load/specified.ts";

// It gives `byzantine` no length.
const TEN = { nodes: 10, threshold: 7, perSecond: 100, byzantine: 0, nodesHere: 10 };
const FIFTY = { ...TEN, nodes: 50, threshold: 34, perSecond: 1_000 };
const HUNDRED = { ...TEN, nodes: 100, threshold: 67, perSecond: 500, nodesHere: 15 };

export const scenarios = [
  { name: "baseline", ...TEN, seconds: 3_600, secondsHere: 60, share: 0.2, short: true },
  { name: "burst", ...FIFTY, seconds: 600, secondsHere: 30, share: 0.4 },
  { name: "byzantine", ...TEN, byzantine: 3, seconds: 600, secondsHere: 40, share: 0.15 },
  { name: "scale", ...HUNDRED, seconds: 1_800, secondsHere: 45, share: 0.2 },
  { name: "sustained", ...TEN, perSecond: 50, seconds: 86_400, secondsHere: 80, share: 0.1 },
].map(specifiedLoad);
