/** An inclusive range of blocks. It is empty if `fromBlock` is above `throughBlock`. */
export interface BlockRange {
  readonly fromBlock: bigint;
  readonly throughBlock: bigint;
}

/** The blocks whose records a file holds: all up to `throughBlock`, except those in a hole. */
export interface Coverage {
  readonly throughBlock: bigint;
  /**
   * The ranges that are unread, oldest first. They never touch each other. The first begins at
   * block 0 until the contract's deployment has been found.
   */
  readonly holes: readonly BlockRange[];
}

/** The chain has gone back below a block that was final. */
export interface Rewind {
  /** When the node noticed it, in ms since the Unix epoch. Each rewind has a later time. */
  readonly atMs: number;
  /** The newest block that the node knew and the chain still has. Null if there is none. */
  readonly sharedBlock: bigint | null;
  /** The chain's final block at that time. */
  readonly final: bigint;
}

/** Beyond this many holes, the oldest two become one. The blocks between them are read again. */
const HOLES_MAX = 32;

const min = (a: bigint, b: bigint): bigint => (a < b ? a : b);
const max = (a: bigint, b: bigint): bigint => (a > b ? a : b);
const hasBlocks = (range: BlockRange): boolean => range.fromBlock <= range.throughBlock;

/** Whether the file has found the contract's deployment. */
export function reachesDeployment(coverage: Coverage | null): boolean {
  return coverage !== null && coverage.holes[0]?.fromBlock !== 0n;
}

export function lacksBlock({ throughBlock, holes }: Coverage, block: bigint): boolean {
  const isInside = (hole: BlockRange): boolean =>
    hole.fromBlock <= block && block <= hole.throughBlock;
  return block > throughBlock || holes.some(isInside);
}

/** The parts of the holes that lie within a range. */
export function holesWithin(holes: readonly BlockRange[], range: BlockRange): BlockRange[] {
  return holes
    .map(({ fromBlock, throughBlock }) => ({
      fromBlock: max(fromBlock, range.fromBlock),
      throughBlock: min(throughBlock, range.throughBlock),
    }))
    .filter(hasBlocks);
}

/**
 * Adds a range that was read. Blocks that it skips become a hole. Only the deployment ends the
 * search for older records, so endpoints that have dropped old logs never pass for an empty history.
 * @param before null for a new file
 */
export function cover(
  before: Coverage | null,
  read: BlockRange & { readonly hasDeployment: boolean },
): Coverage {
  const known = before?.throughBlock ?? -1n;
  const throughBlock = max(known, read.throughBlock);
  // The deployment's event was omitted, so any other event may have been omitted too.
  if (read.fromBlock === 0n && !read.hasDeployment && !reachesDeployment(before))
    return { throughBlock, holes: [{ fromBlock: 0n, throughBlock }] };
  const unread = [...(before?.holes ?? []), { fromBlock: known + 1n, throughBlock }];
  const older = read.hasDeployment
    ? []
    : holesWithin(unread, { fromBlock: 0n, throughBlock: read.fromBlock - 1n });
  const newer = holesWithin(unread, { fromBlock: read.throughBlock + 1n, throughBlock });
  return { throughBlock, holes: joined([...older, ...newer]) };
}

/** Takes back the blocks that the chain may have replaced, so that they are read again. */
export function rewound(before: Coverage, { sharedBlock, final }: Rewind): Coverage {
  const throughBlock = min(before.throughBlock, sharedBlock ?? final);
  if (sharedBlock !== null)
    return { throughBlock, holes: holesWithin(before.holes, { fromBlock: 0n, throughBlock }) };
  const fromBlock = reachesDeployment(before) ? 1n : 0n;
  return { throughBlock, holes: [{ fromBlock, throughBlock }].filter(hasBlocks) };
}

/** Names the holes for an operator, such as "blocks 5 to 9". */
export function describeHoles(holes: readonly BlockRange[]): string {
  const ranges = holes.map(({ fromBlock, throughBlock }) =>
    fromBlock === 0n ? `up to ${throughBlock}` : `${fromBlock} to ${throughBlock}`,
  );
  return `blocks ${ranges.join(", and ")}`;
}

function joined(holes: readonly BlockRange[]): BlockRange[] {
  const result: BlockRange[] = [];
  for (const [at, hole] of holes.entries()) {
    const last = result.at(-1);
    const isOneTooMany = result.length + holes.length - at > HOLES_MAX;
    if (last !== undefined && (last.throughBlock + 1n >= hole.fromBlock || isOneTooMany))
      result[result.length - 1] = { fromBlock: last.fromBlock, throughBlock: hole.throughBlock };
    else result.push(hole);
  }
  return result;
}
