/**
 * The lines of a release's surface that have changed all the same, by the reason why that is no break.
 * Each is the release, and one change as surface.test.ts names it.
 */
export const SURFACE_EXCEPTIONS: Readonly<Record<string, readonly string[]>> = {
  "It is null only if an endpoint omits it. The command used to fail then.": [
    "0.3.0 removed: json quorate guard check $.findings[].at.blockHash: string",
    "0.3.0 removed: json quorate guard check $.findings[].at.logIndex: number",
    "0.3.0 removed: json quorate guard status $.pause.blockHash: string",
    "0.3.0 removed: json quorate guard status $.pause.logIndex: number",
  ],
};

export interface SolidityException {
  readonly file: string;
  /** The digests of the released code and of the one text that may replace it, without comments and layout. */
  readonly released: string;
  readonly accepted: string;
  readonly reason: string;
}

/**
 * Released Solidity may gain internal hooks and `virtual`, if it behaves as before. Review the whole
 * difference from the release before you pin a digest. Nothing excuses another ABI or storage layout.
 */
export const SOLIDITY_EXCEPTIONS: readonly SolidityException[] = [
  {
    file: "contracts/QuorateGuard.sol",
    released: "ae6aff5ff64b2600",
    accepted: "50958ea9f607e5c2",
    reason:
      "QuorateApprovalGuard needs internal hooks. Unless they are overridden, they change no behaviour.",
  },
  {
    file: "contracts/QuorateLogConsumer.sol",
    released: "a4ab19376e88688c",
    accepted: "e2be05f908684569",
    reason: "QuorateRepeatableDvn overrides _consume, which has only become virtual.",
  },
];
