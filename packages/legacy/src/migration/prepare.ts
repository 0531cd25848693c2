import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { type Card, peerIdOf } from "@quorate/core";
import { makeMember, writeCluster } from "@quorate/founding";
import { createVoteSigner } from "@quorate/platform/crypto";
import { readSeed } from "@quorate/platform/settings";
import { MigrationError, requireFileIn } from "../errors.ts";
import type { OldNode } from "../source/configuration.ts";
import { putFiles, requireNew } from "./directories.ts";
import { CARD, HANDOVER, handoverFiles, journalsOf, readCard } from "./handover.ts";
import { withOldTokens } from "./rewrite.ts";

export interface PrepareRequest {
  readonly old: OldNode;
  readonly out: string;
  /** The address at which other trustees dial this node. Default: from the old configuration. */
  readonly address?: string | undefined;
  readonly dryRun: boolean;
}

export interface PrepareReport {
  readonly nodeId: string;
  readonly address: string | null;
  readonly votes: number;
  readonly accusations: number;
  readonly handover: string;
  readonly warnings: readonly string[];
}

/**
 * Migration step 1, run by each trustee: creates its new directory, and the folder that it sends to
 * the operator. The node key is kept, because it proves the trustee's identity. The EVM key is new,
 * because the old cluster's creator saw the old one. A second run keeps the keys, and copies the
 * journals again.
 */
export async function prepareTrustee(request: PrepareRequest): Promise<PrepareReport> {
  const { old, out, dryRun } = request;
  const { nodeId, keyFile } = old.settings;
  const journals = journalsOf(old);
  const prepared = existsSync(join(out, CARD)) ? readOwnCard(old, out) : null;
  const address = prepared === null ? (request.address ?? addressOf(old)) : prepared.address;
  if ((request.address ?? address) !== address)
    throw new MigrationError(
      `the card in ${out} has another address: name a new directory with --out`,
    );
  if (prepared === null) {
    requireNew(out);
    const member = makeMember(nodeId, address, { seed: readSeed(old.pathOf(keyFile)) });
    const files = member.files.map((file) =>
      file.path === "tokens.json" ? withOldTokens(file, old) : file,
    );
    if (!dryRun) await writeCluster({ files }, out);
  }
  if (!dryRun) await putFiles(out, handoverFiles(readFileSync(join(out, CARD), "utf8"), journals));
  const warnings = [...journals.warnings];
  if (old.settings.api.tokensFile === undefined)
    warnings.push(
      "no API tokens were migrated: if the old node had any, set QUORATE_API_TOKENS_FILE and prepare a new directory",
    );
  const counts = { votes: journals.votes.length, accusations: journals.accusations.length };
  return { nodeId, address, ...counts, handover: join(out, HANDOVER), warnings };
}

/**
 * Reads the trustee's public identity file from a prepared directory.
 * @throws MigrationError unless it belongs to this old node
 */
export function readOwnCard({ settings, pathOf }: OldNode, directory: string): Card {
  requireFileIn(directory, CARD, "the directory that `quorate migrate prepare` made");
  const card = readCard(join(directory, CARD));
  const { publicKey } = createVoteSigner(readSeed(pathOf(settings.keyFile)));
  if (card.trustee.nodeId === settings.nodeId && card.trustee.peerId === peerIdOf(publicKey))
    return card;
  throw new MigrationError(
    `${directory} holds the keys of another trustee: name another directory with --out`,
  );
}

/**
 * The old node's dialable address. Null if it announced none, and listened only on a wildcard
 * address or port 0.
 */
function addressOf({ settings: { network } }: OldNode): string | null {
  const addresses = [...network.announce, ...network.listen].map((one) =>
    one.replace(/\/p2p\/.*/, ""),
  );
  return addresses.find((one) => !/^\/\w+\/[0.:]+\/|\/tcp\/0$/.test(one)) ?? null;
}
