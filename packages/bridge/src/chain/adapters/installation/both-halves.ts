// The checks of a LayerZero path that need both chains. Each may reject with a ChainError.

import type { AbortOptions, Hex } from "@quorate/core/ports";
import { type LayerZeroChannel, openChannel } from "../layerzero-channel.ts";
import { addressIn } from "../views.ts";
import { type Finding, findingsOn, NO_ENDPOINT } from "./findings.ts";
import { type DvnConfig, readDvnConfig } from "./layerzero.ts";
import { type RouteEnds, ViewReader } from "./reader.ts";

/**
 * Checks whether an unverified nonce blocks the LayerZero channel. That is only a warning, because
 * one read can't tell a gap from a packet in flight.
 */
export async function judgeChannel(ends: RouteEnds, options: AbortOptions): Promise<Finding> {
  const { ok, warn, unknown } = findingsOn("installation.channel");
  const channels = await openChannels(ends, options);
  if (channels === null) return unknown(NO_ENDPOINT);
  const sent = await channels.sending.lastSentNonce(options);
  const missing = await channels.receiving.firstMissingNonce(options);
  if (missing > sent) return ok(`all ${sent} packets are verified`);
  return warn(
    `nonce ${missing} of ${sent} is not verified, and all later packets wait for it`,
    "unless that packet is still in flight, see deploy/runbooks/ChannelBlocked.md",
  );
}

/**
 * Checks that the send configuration requests at least the confirmations and DVNs that the receive
 * configuration requires.
 */
export async function judgeMatch(ends: RouteEnds, options: AbortOptions): Promise<Finding> {
  const { ok, fail, unknown } = findingsOn("installation.match");
  const channels = await openChannels(ends, options);
  if (channels === null) return unknown(NO_ENDPOINT);
  const { origin, sender, destination, recipient } = channels.receiving.path;
  const send = await readCurrentConfig(
    new ViewReader(ends.source.chain, options),
    { endpoint: channels.sending.endpoint, view: "getSendLibrary" },
    sender,
    destination,
  );
  const receive = await readCurrentConfig(
    new ViewReader(ends.destination.chain, options),
    { endpoint: channels.receiving.endpoint, view: "getReceiveLibrary" },
    recipient,
    origin,
  );
  if (send === null || receive === null)
    return unknown(`the ${send === null ? "send" : "receive"} library does not show its DVNs`);

  // A DVN has a different address on each chain, so only the lengths of the two lists can be
  // compared.
  const paid = new Set([...send.required, ...send.optional]);
  paid.delete(addressIn(BigInt(ends.source.address)));
  const needed = countOthersNeeded(receive, addressIn(BigInt(ends.destination.address)));
  const confirmations = `packets are sent with ${send.confirmations} confirmations, and the receiver needs ${receive.confirmations}`;
  const dvns = `besides the adapter, the number of DVNs that get a job is ${paid.size}, and the receiver needs ${needed}`;
  const shortfalls = [
    ...(send.confirmations < receive.confirmations ? [confirmations] : []),
    ...(paid.size < needed ? [dvns] : []),
  ];
  if (shortfalls.length === 0) return ok(`${confirmations}; ${dvns}`);
  return fail(
    `${shortfalls.join("; ")}. So the next packet is never verified, and blocks the channel`,
    "give the send configuration the receiver's confirmations and DVNs, with the endpoint's setConfig",
  );
}

/**
 * How many DVNs besides the adapter must attest a packet. A DVN that is both required and optional
 * satisfies both lists.
 */
function countOthersNeeded(config: DvnConfig, adapter: Hex): number {
  const attesting = new Set([...config.required, adapter]);
  const optionalAttesting = config.optional.filter((dvn) => attesting.has(dvn)).length;
  return attesting.size - 1 + Math.max(0, config.optionalNeeded - optionalAttesting);
}

async function readCurrentConfig(
  reader: ViewReader,
  { endpoint, view }: { endpoint: Hex; view: "getSendLibrary" | "getReceiveLibrary" },
  application: Hex,
  remote: number,
): Promise<DvnConfig | null> {
  const library = await reader.address(endpoint, `${view}(address,uint32)`, application, remote);
  return library && (await readDvnConfig(reader, library, application, remote));
}

async function openChannels(
  { source, destination }: RouteEnds,
  options: AbortOptions,
): Promise<{ sending: LayerZeroChannel; receiving: LayerZeroChannel } | null> {
  const sending = await openChannel(source.chain, { ...source, side: "send" }, options);
  const receiving = await openChannel(
    destination.chain,
    { ...destination, side: "receive" },
    options,
  );
  return sending && receiving && { sending, receiving };
}
