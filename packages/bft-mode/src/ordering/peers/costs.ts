/**
 * Estimated CPU cost of each kind of message, in ms. A peer that causes too much work is read more
 * slowly.
 */
export const COST_MS = {
  packet: 0.3,
  fault: 10,
  note: 2,
  noteByte: 0.002,
  confirmedId: 0.01,
  polledId: 0.002,
  polledVote: 0.05,
  servedByte: 0.000_05,
} as const;
