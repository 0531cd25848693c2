import { existsSync } from "node:fs";
import { join } from "node:path";
import { type Card, peerIdOf } from "@quorate/core";
import type { ClusterFile, ClusterMember } from "@quorate/platform/files";
import { readFirstCharter } from "@quorate/platform/settings";
import { argument, command, flag, type ValuesOf } from "../../shell/command.ts";
import { COMMAND } from "../../shell/command-name.ts";
import { settingsIn } from "../../shell/config/process-config.ts";
import { CliError, usageError } from "../../shell/failure.ts";
import { httpUrl } from "../../shell/options.ts";
import { shellWord } from "../../shell/shell-word.ts";
import type { Output } from "../../shell/terminal.ts";
import { readCard } from "../access/card-file.ts";
import {
  directoryOf,
  openClusterDirectory,
  readConfig,
  updateConfig,
} from "../create/cluster-directory.ts";
import { checkSubmitterUrl } from "../create/submitter-url.ts";
import { grantAccess } from "./grant-access.ts";
import { withPeerAt } from "./node-files.ts";
import {
  CLUSTER_FILE,
  chainOf,
  issueClusterFile,
  keepAdmittedCard,
  memberOf,
  type PublishedFile,
  publishClusterFile,
  readCards,
  readEarlierFile,
} from "./publish.ts";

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
The command is idempotent. The other trustees need not join again.`,
  run,
});

async function run(given: AdmitOptions, out: Output): Promise<void> {
  const card = await readCard(given.cardFile);
  const { nodeId } = card.trustee;
  if (card.address === null)
    throw usageError(
      `the card of ${nodeId} has no address for its node: create the card with --address`,
    );
  const isMember = existsSync(join(given.directory, "node.json"));
  const { path, fingerprint, isChanged, members, isMove } = isMember
    ? await admitAtMember(given.directory, card, card.address)
    : await admitAtOperator(given, card, out);
  const place = isMove ? ` at ${card.address}` : "";
  out.answer(
    { nodeId, file: path, fingerprint, isChanged, members },
    `${path} ${isChanged ? "now lists" : "already lists"} ${nodeId}${place}\nfingerprint: ${fingerprint}`,
  );
  if (isMove)
    return out.note("Give this file and its fingerprint to each trustee that joins from now on.");
  const steps = [
    `send ${shellWord(path)} to ${nodeId}, and the fingerprint by another channel`,
    `${nodeId} runs: ${COMMAND} trustee join ${CLUSTER_FILE} --dir DIR --fingerprint HASH --rpc URLS`,
  ];
  out.note(["", "Next:", ...steps.map((step) => `  ${step}`)].join("\n"));
}

interface Admitted extends PublishedFile {
  /** Whether the card has only moved a trustee of the earlier file to a new address. */
  readonly isMove: boolean;
}

/** Whether the earlier file lists the card's keys at another address. */
function hasMoved({ trustee, address }: Card, earlier: ClusterFile | null): boolean {
  const listed = earlier?.members.find(({ nodeId }) => nodeId === trustee.nodeId);
  return listed !== undefined && hasKeysOf(listed, trustee) && listed.address !== address;
}

type Keys = Pick<ClusterMember, "publicKey" | "evmAddress">;

const hasKeysOf = (one: Keys, other: Keys): boolean =>
  one.evmAddress === other.evmAddress && peerIdOf(one.publicKey) === peerIdOf(other.publicKey);

async function admitAtOperator(
  { directory, cardFile, submitterUrl }: AdmitOptions,
  card: Card,
  out: Output,
): Promise<Admitted> {
  const cluster = await openClusterDirectory(directory, "chain");
  // Fail before anything changes, if the file could not be written in the end.
  const earlier = readEarlierFile(join(directory, CLUSTER_FILE), cluster.charter);
  refuseUsedAccount(card, [...cluster.charter.trustees, ...(earlier?.members ?? [])]);
  // After an interrupted replacement, the file still lists keys that the directory has given up.
  const cards = await readCards(directory, cluster.charter);
  const isMove =
    hasMoved(card, earlier) && cards.some(({ trustee }) => hasKeysOf(trustee, card.trustee));
  const hasEtcd = cluster.configs.has("submitter");
  if (hasEtcd && submitterUrl !== undefined) checkSubmitterUrl(directory, submitterUrl);
  if (hasEtcd && !isMove) await grantAccess(directory, cluster, cardFile, out);
  else await keepAdmittedCard(join(directory, card.trustee.nodeId), cardFile);
  if (hasEtcd && (submitterUrl ?? earlier?.servers?.submitterUrl ?? null) === null)
    out.warn("the file has no URL of the submitter: repeat this with --submitter-url");
  return { ...(await publishClusterFile(directory, { submitterUrl })), isMove };
}

/**
 * Writes the file from a member's own configuration, so it also works in a cluster that began
 * without one. The card grants nothing in BFT mode, where a newcomer starts before it is approved.
 */
async function admitAtMember(directory: string, card: Card, address: string): Promise<Admitted> {
  const configFile = join(directory, "node.json");
  const settings = settingsIn(configFile);
  if (!("order" in settings) || settings.order !== "trustees")
    throw new CliError(
      "in etcd mode only etcd's operator can admit a trustee, in the directory that `cluster create` made",
    );
  const charter = readFirstCharter(settings);
  const path = join(directory, CLUSTER_FILE);
  const founders = charter.trustees.map((trustee) => memberOf({ trustee, address: null }));
  const withKnownAddress = (member: ClusterMember): ClusterMember => {
    const suffix = `/p2p/${peerIdOf(member.publicKey)}`;
    const peer = settings.consensus.peers.findLast((one) => one.endsWith(suffix));
    return { ...member, address: peer?.slice(0, -suffix.length) ?? member.address };
  };
  const earlier = readEarlierFile(path, charter);
  const known = (earlier?.members ?? founders).map(withKnownAddress);
  refuseUsedAccount(card, [...founders, ...known]);
  const members = new Map(known.map((member) => [member.nodeId, member]));
  members.set(card.trustee.nodeId, memberOf(card));
  // The next file takes its addresses from the configuration, so that must have this one too.
  const { consensus } = withPeerAt(readConfig(configFile), card.trustee.peerId, address);
  if (consensus !== undefined) await updateConfig(configFile, "consensus", Object(consensus));
  const published = await issueClusterFile(path, earlier, {
    charter,
    chain: chainOf(settings, configFile),
    servers: null,
    members: [...members.values()],
  });
  return { ...published, isMove: hasMoved(card, earlier) };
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
