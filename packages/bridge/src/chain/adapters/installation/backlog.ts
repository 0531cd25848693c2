// Observers skip the blocks before `source.startBlock`. A Hyperlane message from there that is still
// undelivered can't be delivered once the application requires the adapter.

import { type AbortOptions, ChainError, type Hex } from "@quorate/core/ports";
import { type ChainLog, newestBlockNumber, searchLogs } from "@quorate/evm";
import { DISPATCH_TOPIC, dispatchIdOf } from "../open-adapter.ts";
import { addressIn, encodeWords, type MessagePath, readMessagePath } from "../views.ts";
import { type Finding, findingsOn } from "./findings.ts";
import { type RouteEnds, ViewReader } from "./reader.ts";

interface Dispatch {
  readonly id: Hex;
  readonly block: number;
}

/**
 * Limits of the search for old messages, because a user waits for it, and each message costs a
 * call.
 */
const PAGES_MAX = 30;
const MESSAGES_MAX = 200;

/**
 * Checks for undelivered messages from before `startBlock`. Finding one is only a warning, because
 * the application may have abandoned it.
 * @throws ChainError
 */
export async function judgeBacklog(
  { source, destination }: RouteEnds,
  startBlock: number,
  options: AbortOptions,
): Promise<Finding> {
  const { ok, warn, unknown } = findingsOn("installation.backlog");
  const subject = `whether the messages before block ${startBlock} are delivered`;
  const reader = new ViewReader(destination.chain, options);
  const adapter = addressIn(BigInt(destination.address));
  const path = await readMessagePath(reader.at(adapter));
  if (path === null) return unknown(`${subject}: the consumer names no message path`);
  const mailbox = await reader.address(path.recipient, "mailbox()");
  const { dispatches, gap } = await findDispatches(source, path, startBlock, options);
  const stuck: Dispatch[] = [];
  for (const dispatch of dispatches) {
    const delivered = mailbox && (await reader.word(mailbox, "delivered(bytes32)", dispatch.id));
    if (delivered === null) return unknown(`${subject}: the recipient's Mailbox was not found`);
    if (delivered === 1n) continue;
    const attested = await reader.word(adapter, "isAttested(bytes32)", dispatch.id);
    if (attested !== 1n) stuck.push(dispatch);
  }
  const oldest = stuck.at(-1);
  if (oldest !== undefined)
    return warn(
      `the adapter never attests the undelivered messages before block ${startBlock}. Found ${stuck.length}, of which the oldest is ${oldest.id} in block ${oldest.block}${gap === null ? "" : `. There may be more: ${gap}`}`,
      `deliver them before the adapter is required, or lower source.startBlock to ${oldest.block} for all observers`,
    );
  return gap === null
    ? ok(`no message before block ${startBlock} waits for the adapter`)
    : unknown(`${subject}: ${gap}. None of the messages that were read waits for the adapter`);
}

/**
 * Finds the path's Hyperlane messages before `startBlock`, newest first. `gap` says why there may
 * be older ones.
 */
async function findDispatches(
  { chain, address }: RouteEnds["source"],
  { sender, destination, recipient }: MessagePath,
  startBlock: number,
  options: AbortOptions,
): Promise<{ dispatches: readonly Dispatch[]; gap: string | null }> {
  const to = Math.min(startBlock - 1, await newestBlockNumber(chain));
  const indexed = [sender, destination, recipient].map((word) => encodeWords([word]));
  const filter = { address, topics: [DISPATCH_TOPIC, ...indexed] };
  const decode = (logs: readonly ChainLog[]): readonly Dispatch[] =>
    logs.map((log) => ({ id: dispatchIdOf(log), block: log.block }));
  const search = { ...options, what: "messages", filter, decode, from: 0, to };
  let dispatches: readonly Dispatch[] = [];
  let reached = to + 1;
  let pages = 0;
  try {
    for await (const page of searchLogs(chain.pool, search)) {
      dispatches = dispatches.concat(page.found.toReversed());
      reached = page.from;
      if (++pages === PAGES_MAX || dispatches.length > MESSAGES_MAX) break;
    }
  } catch (error) {
    // After some pages, a failure usually means that the endpoints have pruned the older logs.
    if (!(error instanceof ChainError) || pages === 0) throw error;
  }
  if (dispatches.length > MESSAGES_MAX)
    return {
      dispatches: dispatches.slice(0, MESSAGES_MAX),
      gap: `only the newest ${MESSAGES_MAX} messages were read`,
    };
  const gap = `only the blocks from ${reached} on were searched, because the endpoints limit eth_getLogs`;
  return { dispatches, gap: reached > 0 ? gap : null };
}
