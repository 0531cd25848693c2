// The position at which an export ended, on both chains. A source block alone is not enough,
// because an earlier deposit may be paid later.

import { createHash } from "node:crypto";
import { InvalidArgumentError } from "commander";
import { CliError } from "../../../shell/failure.ts";
import { type GuardAccess, openChain } from "../route-access.ts";

export interface Cursor {
  /** The first source block whose deposits are not listed yet. */
  readonly sourceBlock: number;
  /** The last block of the guard's chain whose payments are listed. */
  readonly paidBlock: number;
  /** A hash of the guard's address, both block numbers, and the hash of `paidBlock`. */
  readonly checksum: string;
}

export const formatCursor = ({ sourceBlock, paidBlock, checksum }: Cursor): string =>
  `${sourceBlock}:${paidBlock}:${checksum}`;

/** A flag parser for `--after`. */
export function parseCursor(text: string): Cursor {
  const [, source, paid, checksum] =
    /^(\d{1,15}):(\d{1,15}):([0-9a-f]{12})$/.exec(text.trim()) ?? [];
  if (checksum === undefined)
    throw new InvalidArgumentError("It must be the cursor that the last export has printed.");
  return { sourceBlock: Number(source), paidBlock: Number(paid), checksum };
}

/**
 * Reads the hash of `paidBlock` before the export, so that a reorg during the export also
 * invalidates the cursor.
 * @returns a function that builds the cursor once the source block is known
 * @throws ChainError
 */
export async function cursorsAt(
  { destination }: GuardAccess,
  paidBlock: number,
): Promise<(sourceBlock: number) => Cursor> {
  const blockHash = await openChain(destination).hashAt(BigInt(paidBlock), {});
  return (sourceBlock) => {
    const covered = [destination.consumer.toLowerCase(), sourceBlock, paidBlock, blockHash].join();
    const checksum = createHash("sha256").update(covered).digest("hex").slice(0, 12);
    return { sourceBlock, paidBlock, checksum };
  };
}

/**
 * Refuses a cursor that is mistyped, from another guard, or invalidated by a reorg. With such a
 * cursor, a payment could be listed twice or never.
 * @throws CliError, ChainError
 */
export async function verifyCursor(cursor: Cursor, access: GuardAccess): Promise<void> {
  const { sourceBlock, paidBlock, checksum } = cursor;
  if (paidBlock > access.block)
    throw new CliError(
      `the cursor is at block ${paidBlock} of the guard's chain, but these endpoints are only at ${access.block}. Repeat the command later, or check that the cursor is this guard's`,
    );
  if ((await cursorsAt(access, paidBlock))(sourceBlock).checksum !== checksum)
    throw new CliError(
      `the cursor is mistyped or belongs to another guard, or a reorg has replaced block ${paidBlock}. After a reorg, discard the export that printed this cursor, and repeat that export`,
    );
}
