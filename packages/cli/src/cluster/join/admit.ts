import { existsSync } from "node:fs";
import { join } from "node:path";
import { type Card, type Charter, peerIdOf } from "@quorate/core";
import type { ClusterMember } from "@quorate/platform/files/cluster-file";
import { readFirstCharter } from "@quorate/platform/settings";
import { systemClock } from "@quorate/platform/telemetry";
import { argument, command, flag, toggle, type ValuesOf } from "../../shell/command.ts";
import { COMMAND } from "../../shell/command-name.ts";
import { settingsIn } from "../../shell/config/process-config.ts";
import { CliError, usageError } from "../../shell/failure.ts";
import { httpUrl } from "../../shell/options.ts";
import { shellWord } from "../../shell/shell-word.ts";
import type { Output } from "../../shell/terminal.ts";
import { readCard } from "../access/card-file.ts";
import { directoryOf, openClusterDirectory } from "../create/cluster-directory.ts";
import { checkSubmitterUrl } from "../create/submitter-url.ts";
import { grantAccess } from "./grant-access.ts";
import { isOlder, readJoinedFile } from "./joined-file.ts";
import {
  dateOf,
  hasSameKeys,
  isEarlierEntry,
  isSameEntry,
  latestMembers,
  memberOf,
} from "./members.ts";
import {
  CLUSTER_FILE,
  chainOf,
  issueClusterFile,
  keepAdmittedCard,
  type PublishedFile,
  publishClusterFile,
  readCards,
  readEarlierFile,
} from "./publish.ts";

/** A card from further in the future would outrank its trustee's next cards for too long. */
const CLOCK_LEAD_MS_MAX = 86_400_000;

const INPUTS = {
  directory: argument(
    "<dir>",
    "the directory that `cluster create` made, or in BFT mode also a member's node directory",
    directoryOf,
  ),
  cardFile: argument(
    "<card>",
    "the card.json of a new trustee, or with a trustee's new keys or address",
  ),
  submitterUrl: flag(
    "--submitter-url <url>",
    "etcd mode: where the nodes reach the submitter (default: the URL in cluster.json)",
    httpUrl,
  ),
  takesOlder: toggle("--older", "admit the card although a later one of this trustee is listed"),
};
type AdmitOptions = ValuesOf<typeof INPUTS>;

export const admit = command({
  about: "add a later trustee, or a trustee's new keys or address, to cluster.json",
  inputs: INPUTS,
  examples: [
    "quorate cluster admit my-cluster frida.card.json",
    "quorate cluster admit node frida.card.json            in BFT mode, at any member",
  ],
  notes: `In etcd mode, the charter in force must list the card, because access to etcd lets a trustee stop the
cluster. The command creates the trustee's etcd user and submitter token, and needs etcd-authorities
and etcd-root.password for that. A new node key gets new credentials, which ends the old node's access.
A card from \`quorate trustee set-address\` changes only the address, and needs neither of those files.
It refuses a card that is older than the listed one. The command is idempotent.
After a new trustee, the others need not join again.`,
  run,
});

async function run(given: AdmitOptions, out: Output): Promise<void> {
  const card = await readCard(given.cardFile);
  const { nodeId } = card.trustee;
  if (card.address === null)
    throw usageError(
      `the card of ${nodeId} has no address for its node: create the card with --address`,
    );
  if ((card.issuedAt?.getTime() ?? 0) > systemClock().nowMs() + CLOCK_LEAD_MS_MAX)
    throw new CliError(
      `nothing was changed: the card is dated ${dateOf(card.issuedAt)}, so the next cards of ${nodeId} would count as older. Correct this machine's clock, or ask ${nodeId} to correct its own and sign a new card`,
    );
  const isMember = existsSync(join(given.directory, "node.json"));
  const { path, fingerprint, isChanged, members, isNewAddress } = isMember
    ? await admitAtMember(given, card)
    : await admitAtOperator(given, card, out);
  const place = isNewAddress ? ` at ${card.address}` : "";
  out.answer(
    { nodeId, file: path, fingerprint, isChanged, members },
    `${path} ${isChanged ? "now lists" : "already lists"} ${nodeId}${place}\nfingerprint: ${fingerprint}`,
  );
  if (isNewAddress)
    return out.note(
      "Send this file to the trustees, and its fingerprint by another channel. Each repeats its `trustee join`.",
    );
  const steps = [
    `send ${shellWord(path)} to ${nodeId}, and the fingerprint by another channel`,
    `${nodeId} runs: ${COMMAND} trustee join ${CLUSTER_FILE} --dir DIR --fingerprint HASH --rpc URLS`,
  ];
  out.note(["", "Next:", ...steps.map((step) => `  ${step}`)].join("\n"));
}

interface Admitted extends PublishedFile {
  /** Whether the card has only moved a trustee of the earlier file to a new address. */
  readonly isNewAddress: boolean;
}

const listedAs = (card: Card, members: readonly ClusterMember[]): ClusterMember | undefined =>
  members.find(({ nodeId }) => nodeId === card.trustee.nodeId);

/** Whether the members have the card's keys at another address. */
function hasNewAddress(card: Card, members: readonly ClusterMember[]): boolean {
  const listed = listedAs(card, members);
  return (
    listed !== undefined && hasSameKeys(listed, card.trustee) && listed.address !== card.address
  );
}

/**
 * The card's entry in the next file.
 * @param takesOlder if true, an older card is dated anew, so that its entry is the latest
 * @throws CliError if the card would undo a later one
 */
function entryOf(
  card: Card,
  known: readonly ClusterMember[],
  first: Charter,
  takesOlder: boolean,
): ClusterMember {
  const entry = memberOf(card);
  const listed = listedAs(card, known);
  if (listed === undefined) return entry;
  // Keys have only one card without a date, so any other address of theirs is a later one.
  const isFirstAddress =
    card.issuedAt === undefined && listed.address !== null && hasNewAddress(card, known);
  if (!isFirstAddress && !isEarlierEntry(entry, listed, first)) return entry;
  if (isSameEntry(entry, listed)) return listed;
  if (takesOlder)
    return {
      ...entry,
      asOf: new Date(Math.max(systemClock().nowMs(), (listed.asOf?.getTime() ?? 0) + 1)),
    };
  const replaced = hasSameKeys(entry, listed) ? `the address ${listed.address}` : "the keys";
  throw new CliError(
    `nothing was changed: this card is older than the listed one (${dateOf(entry.asOf)}, against ${dateOf(listed.asOf)}), and would replace ${replaced} of ${entry.nodeId}. Ask ${entry.nodeId} for its present card.json. If this card is meant, add --older`,
  );
}

async function admitAtOperator(
  { directory, cardFile, submitterUrl, takesOlder }: AdmitOptions,
  card: Card,
  out: Output,
): Promise<Admitted> {
  const cluster = await openClusterDirectory(directory, "chain");
  const { charter } = cluster;
  // Fail before anything changes, if the file could not be written in the end.
  const earlier = readEarlierFile(join(directory, CLUSTER_FILE), charter);
  const published = earlier?.members ?? [];
  refuseUsedAccount(card, [...charter.trustees, ...published]);
  const kept = (await readCards(directory, charter)).map(memberOf);
  const known = latestMembers([...published, ...kept], charter);
  const hasEtcd = cluster.configs.has("submitter");
  const hasItsKeys = (members: readonly ClusterMember[]): boolean =>
    members.some((member) => hasSameKeys(member, card.trustee));
  // In etcd mode the charter in force says which keys are current, and `grantAccess` asks it.
  const admitted = entryOf(
    card,
    known,
    charter,
    takesOlder === true || (hasEtcd && !hasItsKeys(known)),
  );
  // After an interrupted replacement, the file still lists keys that the directory has given up.
  const isNewAddress = hasNewAddress(card, published) && hasItsKeys(kept);
  if (hasEtcd && submitterUrl !== undefined) checkSubmitterUrl(directory, submitterUrl);
  if (hasEtcd && !isNewAddress) await grantAccess(directory, cluster, cardFile, out);
  else await keepAdmittedCard(join(directory, card.trustee.nodeId), cardFile);
  if (hasEtcd && (submitterUrl ?? earlier?.servers?.submitterUrl ?? null) === null)
    out.warn("the file has no URL of the submitter: repeat this with --submitter-url");
  return { ...(await publishClusterFile(directory, { submitterUrl, admitted })), isNewAddress };
}

/**
 * Writes the file from a member's own directory, so it also works in a cluster that began without
 * one. The card grants nothing in BFT mode, where a newcomer starts before it is approved.
 */
async function admitAtMember(
  { directory, takesOlder }: AdmitOptions,
  card: Card,
): Promise<Admitted> {
  const configFile = join(directory, "node.json");
  const settings = settingsIn(configFile);
  if (!("order" in settings) || settings.order !== "trustees")
    throw new CliError(
      "in etcd mode only etcd's operator can admit a trustee, in the directory that `cluster create` made",
    );
  const charter = readFirstCharter(settings);
  const path = join(directory, CLUSTER_FILE);
  const earlier = readEarlierFile(path, charter);
  const joined = readJoinedFile(directory, charter);
  const founders = charter.trustees.map((trustee) => memberOf({ trustee, address: null }));
  const files = [joined, earlier].flatMap((file) => file?.members ?? []);
  const listed = latestMembers([...founders, ...files], charter).map((member) =>
    withConfiguredAddress(member, settings.consensus.peers, joined?.members ?? []),
  );
  const known = latestMembers([...listed, ...(await readOwnMove(directory, listed))], charter);
  refuseUsedAccount(card, [...founders, ...known]);
  const admitted = entryOf(card, known, charter, takesOlder === true);
  // The new file must also be later than the joined one, if an older file was saved over the copy.
  const last = joined !== null && (earlier === null || isOlder(earlier, joined)) ? joined : earlier;
  const published = await issueClusterFile(path, last, {
    charter,
    chain: chainOf(settings, configFile),
    servers: null,
    members: latestMembers([...known, admitted], charter),
  });
  return { ...published, isNewAddress: hasNewAddress(card, listed) };
}

/** An entry without a date takes the address that the trustee has written into `consensus.peers`. */
function withConfiguredAddress(
  member: ClusterMember,
  peers: readonly string[],
  joined: readonly ClusterMember[],
): ClusterMember {
  const suffix = `/p2p/${peerIdOf(member.publicKey)}`;
  const address = peers.findLast((one) => one.endsWith(suffix))?.slice(0, -suffix.length);
  if (member.asOf !== undefined || address === undefined) return member;
  const isFromJoin = joined.some((one) => isSameEntry(one, { ...member, address }));
  return isFromJoin ? member : { ...member, address };
}

/** The member's own entry, if `trustee set-address` has signed a card that the files may lack. */
async function readOwnMove(
  directory: string,
  listed: readonly ClusterMember[],
): Promise<readonly ClusterMember[]> {
  const file = join(directory, "card.json");
  if (!existsSync(file)) return [];
  const card = await readCard(file);
  return card.issuedAt !== undefined && card.address !== null && hasNewAddress(card, listed)
    ? [memberOf(card)]
    : [];
}

/**
 * A remote signer keeps its key when the node's disk is lost, so a new card may name it again.
 * `join` sees that only for a founder, because the new card replaces the old one in the file.
 */
function refuseUsedAccount(
  { trustee }: Card,
  known: readonly Pick<ClusterMember, "nodeId" | "publicKey" | "evmAddress">[],
): void {
  const holder = known.find(
    ({ publicKey, evmAddress }) =>
      evmAddress === trustee.evmAddress && peerIdOf(publicKey) !== trustee.peerId,
  );
  if (holder === undefined) return;
  throw new CliError(
    `nothing was changed: the card has a new node key, but its account ${trustee.evmAddress} may have signed for ${holder.nodeId}. With empty journals it could sign a second outcome for an id. Ask for a card with a new EVM account too`,
  );
}
