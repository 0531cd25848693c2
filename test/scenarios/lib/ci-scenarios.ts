// CI plays the short scenarios in etcd mode, with these exceptions.

/** CI has a quicker test of each one's kind. `npm run test:release` plays them. */
export const LEFT_OUT = [
  "alone-charters",
  "alone-confirmed",
  "alone-outsiders",
  "alone-row",
  "alone-threshold",
  "bad-signature",
  "bridge",
  "frame-replay",
  "incident-etcd-frozen",
  "malformed-frame",
  "load-balanced",
  "soak",
  "split-equivocation",
  "upgrade-etcd",
];

/**
 * These run in BFT mode instead. With etcd, byzantine-nodes covers a double vote,
 * crash-points.test.ts crashes, and submitter-gauges.test.ts an empty account.
 */
export const WITH_TRUSTEES = ["double-vote", "node-crash", "incident-account-empty"];
