// The registry of all that Quorate stores or sends. formats.test.ts holds it against the product's
// source, each release's fixtures and the formats page.

import { writeBridgeFile } from "./lib/bridge-file.ts";
import { writeClusterFile, writeDatedCard, writeUnusedMarker } from "./lib/cluster-file.ts";
import { writeDepositBook } from "./lib/deposit-book.ts";
import { writeDocumentStore } from "./lib/document-store.ts";
import { writeEtcdSize } from "./lib/etcd-size.ts";
import { writeFeedFile } from "./lib/feed-file.ts";
import { LOG_NODE, NODE } from "./lib/file-readers.ts";
import { writeList, writePublished } from "./lib/list-files.ts";
import { writeLostFile } from "./lib/lost-file.ts";
import {
  after,
  ETCD,
  type Mark,
  RULES,
  readOnly,
  SNAPSHOT,
  SQLITE,
  unmarked,
} from "./lib/marks.ts";
import { writeQuestionFile, writeQuestionMark } from "./lib/question-file.ts";
import { isSince, type Release, type Tag } from "./lib/releases.ts";
import { writeRouteHistory } from "./lib/route-history.ts";

export interface StoredFormat {
  /** For the formats page, like `note`. */
  readonly name: string;
  /** By the release that brought each, oldest first. */
  readonly versions: Readonly<Record<string, number>>;
  /** Its fixture, in `data.tar.gz`. */
  readonly file: string;
  readonly mark: Mark;
  /** The name of the reader that opens it. */
  readonly reader: string;
  /** Its key in core's `FORMATS`, the name of its `SqliteFormat`, and its tags. */
  readonly declaredAs?: readonly string[];
  readonly note?: string;
  /** Writes its fixture with a release's code. A format that no release has had needs this. */
  readonly write?: (release: Release, file: string) => Promise<void>;
}

const DOCUMENTS = "signed files, as commands load them";
const ACCUSATIONS = "accusations.journal and its bans";
const POSTGRES = "PostgreSQL's rows, from a backup";
const ADDITIONS = "`user_version` counts the [additions](#migrations)";

const sqlite = (name: string, file: string, declared: string, reader = name) => ({
  name: `\`${name}\``,
  file,
  mark: SQLITE,
  reader,
  declaredAs: [declared],
});

const configuration = (name: string, file: string, reader: string) => ({
  name,
  file,
  mark: unmarked("configuration"),
  reader,
  declaredAs: ["configuration"],
});

export const STORED: readonly StoredFormat[] = [
  {
    name: "PostgreSQL",
    versions: { "0.1.0": 4, "0.2.0": 7 },
    file: "etcd/backup/manifest.json",
    mark: readOnly(after('"schemaVersion":', "table `schema_version`")),
    reader: POSTGRES,
    note: "The comment on its column counts the [additions](#migrations)",
  },
  {
    name: "etcd",
    versions: { "0.1.0": 2, "0.2.0": 3 },
    file: "etcd/keys.json",
    mark: ETCD,
    reader: "etcd's keys",
    note: "Version 2 still works",
  },
  {
    name: "voting rules, and with them the trustees' blocks",
    versions: { "0.1.0": 1, "0.2.0": 2, "0.8.0": 3 },
    file: `${NODE}/charters.json`,
    mark: RULES,
    reader: "charters.json",
    note: "Versions 1 and 2 still work",
  },
  {
    name: "snapshot",
    versions: { "0.2.0": 1 },
    file: `${LOG_NODE}/blocks/state.db`,
    mark: SNAPSHOT,
    reader: "the stored snapshots, with their signatures and chunks",
    declaredAs: ["quorate-snapshot/1"],
  },
  {
    name: "the consensus journal in `blocks/log.db`",
    versions: { "0.3.0": 1 },
    file: "made/consensus-journal.bin",
    mark: readOnly(after('{"format":')),
    reader: "the consensus journal",
    note: "Releases up to 0.6.0 also wrote a copy in V8's format",
  },

  {
    ...sqlite("votes.journal", `${NODE}/votes.journal`, "the vote journal"),
    versions: { "0.1.0": 1 },
  },
  {
    ...sqlite("blocks/log.db", `${LOG_NODE}/blocks/log.db`, "the block log", "log.db and state.db"),
    versions: { "0.1.0": 1 },
  },
  {
    ...sqlite("blocks/state.db", `${LOG_NODE}/blocks/state.db`, "the log's state"),
    reader: "log.db and state.db",
    versions: { "0.1.0": 1, "0.2.0": 4 },
    note: `Under rules version 2 an id's row is JSON. ${ADDITIONS}`,
  },
  {
    ...sqlite("votes.journal.spent", `${NODE}/votes.journal.spent`, "the index of spent keys"),
    versions: { "0.2.0": 2 },
    note: `${ADDITIONS}, among them its [checksums](#checksums)`,
  },
  {
    ...sqlite("blocks/sender.db", `${LOG_NODE}/blocks/sender.db`, "the sender's file", "sender.db"),
    versions: { "0.2.0": 1 },
  },
  {
    ...sqlite(
      "outcomes.journal.index",
      `${NODE}/outcomes.journal.index`,
      "the outcome journal's index",
    ),
    reader: "outcomes.journal with its index",
    versions: { "0.2.0": 1 },
  },
  {
    ...sqlite("audit.sqlite", "etcd/ledger-copy/audit.sqlite", "the audit's index"),
    reader: "an audit's index",
    versions: { "0.2.0": 1 },
  },
  {
    ...sqlite("old-history.db", "made/old-history.db", "the pre-charter history"),
    versions: { "0.2.0": 1 },
  },
  {
    ...sqlite("votes.journal.records", "made/votes.journal.records", "the review of records"),
    versions: { "0.3.0": 1 },
  },
  {
    ...sqlite("votes.journal.feed", "made/votes.journal.feed", "the outcome feed"),
    versions: { "0.6.0": 1 },
    note: `Older releases ignore it. The node votes on if it can't open this file. ${ADDITIONS}, among them its [checksums](#checksums), and an index of chain transactions for searches`,
    write: writeFeedFile,
  },
  {
    ...sqlite("votes.journal.questions", "made/votes.journal.questions", "the file of questions"),
    versions: { "0.7.0": 1 },
    note: `Older releases ignore it. ${ADDITIONS}. See [Questions](#questions)`,
    write: writeQuestionFile,
  },
  {
    name: "`votes.journal.questions.synced`",
    versions: { "0.8.0": 1 },
    file: "made/votes.journal.questions.synced",
    mark: after("quorate-questions-synced/", "the start of line 1"),
    reader: "votes.journal.questions",
    declaredAs: ["questionsSynced", "quorate-questions-synced/1"],
    note: "Older releases ignore it",
    write: writeQuestionMark,
  },
  {
    ...sqlite("votes.journal.lost", "made/votes.journal.lost", "the list of lost results"),
    versions: { "0.8.0": 1 },
    note: "Older releases ignore it. See [Lost results](#lost-results)",
    write: writeLostFile,
  },
  {
    ...sqlite(
      "votes.journal.documents/catalog.db",
      "made/votes.journal.documents/catalog.db",
      "the catalog of documents",
    ),
    versions: { "0.8.0": 1 },
    note: "Older releases ignore it. The node votes on if it can't open this file. See [Documents](#documents)",
    write: writeDocumentStore,
  },
  {
    ...sqlite("observer.db", `${NODE}/observer.db`, "the observer's state"),
    versions: { "0.2.0": 1 },
    note: ADDITIONS,
  },
  {
    ...sqlite("route-history.db", "made/route-history.db", "the route history"),
    versions: { "0.5.0": 1 },
    note: ADDITIONS,
    write: writeRouteHistory,
  },
  {
    ...sqlite("*.deposits.db", "made/observer.deposits.db", "the list of deposits"),
    versions: { "0.5.0": 1 },
    note: "Older releases ignore it",
    write: writeDepositBook,
  },
  {
    ...sqlite("*.watch-source.db", "payments/observer-vault.watch-source.db", "the watch's state"),
    versions: { "0.3.0": 1 },
    note: ADDITIONS,
  },
  {
    ...sqlite("*.watch-guard.db", "payments/observer-vault.watch-guard.db", "the watch's state"),
    versions: { "0.3.0": 1 },
    note: ADDITIONS,
  },
  {
    ...sqlite("relay.db", "payments/relay.db", "the relay's state"),
    versions: { "0.3.0": 1 },
    note: ADDITIONS,
  },

  {
    name: "`outcomes.journal`",
    versions: { "0.1.0": 1, "0.2.0": 2 },
    file: `${NODE}/outcomes.journal`,
    mark: after("outcome-journal/", "the start of line 1"),
    reader: "outcomes.journal",
    declaredAs: ["outcomeJournal", "quorate-outcome-journal/2"],
    note: "Version 2 differs only in that line. Since 0.8.0 only version 1 is written",
  },
  {
    name: "`accusations.journal`",
    versions: { "0.1.0": 1 },
    file: `${NODE}/accusations.journal`,
    mark: unmarked("accusation-journal"),
    reader: ACCUSATIONS,
    declaredAs: ["accusationJournal"],
  },
  {
    name: "its `.bans`",
    versions: { "0.1.0": 1 },
    file: `${NODE}/accusations.journal.bans`,
    mark: unmarked("bans"),
    reader: ACCUSATIONS,
    declaredAs: ["bans"],
  },
  {
    ...configuration("`node.json`", `${NODE}/node.json`, "node.json and submitter.json"),
    versions: { "0.1.0": 1 },
  },
  {
    ...configuration(
      "`submitter.json`",
      "etcd/submitter/submitter.json",
      "node.json and submitter.json",
    ),
    versions: { "0.1.0": 1 },
  },
  {
    ...configuration("`observer.json`", `${NODE}/observer.json`, "observer.json"),
    versions: { "0.2.0": 1 },
  },
  {
    ...configuration("the observer's `routes` and `watch`", "payments/observer.json", "routes"),
    versions: { "0.3.0": 1 },
  },
  {
    ...configuration("`relay.json`", "payments/relay.json", "relay.json"),
    versions: { "0.3.0": 1 },
  },
  {
    name: "[bridge file](../bridge/bridge.md)",
    versions: { "0.4.0": 1 },
    file: "made/bridge.json",
    mark: after("quorate-bridge/"),
    reader: "bridge.json",
    declaredAs: ["quorate-bridge/1"],
    write: writeBridgeFile,
  },
  {
    name: "`tokens.json`",
    versions: { "0.1.0": 1 },
    file: `${NODE}/tokens.json`,
    mark: unmarked("tokens"),
    reader: "keys and tokens",
    declaredAs: ["tokens"],
  },
  {
    name: "`charters.json`",
    versions: { "0.1.0": 1 },
    file: `${NODE}/charters.json`,
    mark: unmarked("charters"),
    reader: "charters.json",
    declaredAs: ["charters"],
  },
  {
    name: "`charters.json.etcd`",
    versions: { "0.6.0": 1 },
    file: "made/charters.json.etcd",
    mark: after("quorate-etcd-size/"),
    reader: "charters.json.etcd",
    declaredAs: ["quorate-etcd-size/1"],
    note: "Older releases ignore it",
    write: writeEtcdSize,
  },
  {
    name: "`state.json` of `dev up`",
    versions: { "0.1.0": 1 },
    file: "dev/state.json",
    mark: unmarked("dev-state"),
    reader: "state.json of dev up",
    declaredAs: ["devState"],
  },

  {
    name: "card",
    versions: { "0.1.0": 1, "0.7.0": 2 },
    file: `${NODE}/card.json`,
    mark: after("quorate-card/"),
    reader: DOCUMENTS,
    declaredAs: ["card", "quorate-card/1", "quorate-card/2"],
    note: "Version 2 has a date. `cluster create` still writes version 1 for the keys that it makes",
    write: writeDatedCard,
  },
  {
    name: "[`cluster.json`](#clusterjson)",
    versions: { "0.6.0": 1, "0.7.0": 2 },
    file: "made/cluster.json",
    mark: after("quorate-cluster/"),
    reader: "cluster.json",
    declaredAs: ["quorate-cluster/1", "quorate-cluster/2"],
    note: "The version also covers the content of its boxes",
    write: writeClusterFile,
  },
  {
    name: "[`keys.unused`, `journals.unused`](../operate/trustee.md#copies-of-the-directory)",
    versions: { "0.6.0": 1 },
    file: "made/keys.unused",
    mark: readOnly(after("quorate-unused/", "the start of line 1")),
    reader: "keys.unused",
    declaredAs: ["quorate-unused/1"],
    note: "Older releases ignore them. Another version counts as used",
    write: writeUnusedMarker,
  },
  {
    name: "charter",
    versions: { "0.1.0": 1 },
    file: "etcd/charter.json",
    mark: after("quorate-charter/"),
    reader: DOCUMENTS,
    declaredAs: ["charter", "quorate-charter/1"],
    note: "Since 0.2.0 it may state [`valueBits`](../reference/recorder.md#signed-formats), a [`restart`](../operate/recovery.md#restart-the-log) and `precharter`",
  },
  {
    name: "proposal",
    versions: { "0.1.0": 1 },
    file: "etcd/proposal.json",
    mark: after("quorate-charter/"),
    reader: DOCUMENTS,
  },
  {
    name: "certificate",
    versions: { "0.1.0": 1 },
    file: "etcd/certificate.json",
    mark: after("quorate-certificate/"),
    reader: DOCUMENTS,
    declaredAs: ["certificate", "quorate-certificate/1"],
  },
  {
    name: "evidence",
    versions: { "0.1.0": 2 },
    file: "etcd/evidence.json",
    mark: after("quorate-evidence/"),
    reader: "evidence file",
    declaredAs: ["evidence", "quorate-evidence/1", "quorate-evidence/2"],
    note: "Version 1 is verified too",
  },
  {
    name: "a backup's `manifest.json`",
    versions: { "0.1.0": 1 },
    file: "etcd/backup/manifest.json",
    mark: after("quorate/backup/v"),
    reader: "a backup's manifest",
    declaredAs: ["backup", "quorate/backup/v1"],
  },
  {
    name: "[`old-ids.txt`](../../archive/migrate.md#the-list)",
    versions: { "0.2.0": 1 },
    file: "made/old-ids.txt",
    mark: after("quorate-old-ids/"),
    reader: "old-ids.txt",
    declaredAs: ["oldIds"],
  },
  {
    name: "[a list's canonical form](../reference/lists.md#canonical-form)",
    versions: { "0.8.0": 1 },
    file: "made/payouts.list",
    mark: after("quorate-list/", "line 1"),
    reader: "a list with its index",
    declaredAs: ["list"],
    write: writeList,
  },
  {
    name: "its index",
    versions: { "0.8.0": 1 },
    file: "made/payouts.list.index",
    mark: after("quorate-list-index/", "line 1"),
    reader: "a list with its index",
    declaredAs: ["listIndex"],
    note: "It can be rebuilt from the list",
    write: writeList,
  },
  {
    name: "[a published list](../reference/lists.md#files-for-a-static-host)",
    versions: { "0.8.0": 1 },
    file: "made/published/manifest.json",
    mark: after("quorate-list-manifest/"),
    reader: "a published list",
    declaredAs: ["listManifest"],
    note: "The manifest's version also covers the shards",
    write: writePublished,
  },

  {
    name: "the ledger's `head.json`",
    versions: { "0.1.0": 1 },
    file: `${NODE}/ledger/head.json`,
    mark: after("quorate-ledger-head/"),
    reader: "a node's ledger",
    declaredAs: ["ledgerHead"],
  },
  {
    name: "its `pledge.json`",
    versions: { "0.1.0": 1 },
    file: `${NODE}/ledger/pledge.json`,
    mark: after("quorate-ledger-pledge/"),
    reader: "a node's pledge",
    declaredAs: ["ledgerPledge"],
  },
  {
    name: "the ledger's entries, tiles and checkpoint",
    versions: { "0.1.0": 1 },
    file: `${NODE}/ledger/manifest.jsonld`,
    mark: after('"version": "', "`version` in the manifest, by its first number"),
    reader: "a ledger's manifest",
    declaredAs: ["ledger"],
  },
  {
    name: "proof file",
    versions: { "0.1.0": 1 },
    file: "etcd/result.proof",
    mark: readOnly(after("tlog-proof@v", "line 1, `c2sp.org/tlog-proof@v1`")),
    reader: "an auditor's copy, policy and proof",
  },
];

export interface SentFormat {
  readonly name: string;
  /** Each with the release that brought it. The last release's `surface.txt` is its fixture. */
  readonly tags: Readonly<Record<string, string>>;
}

export const SENT: readonly SentFormat[] = [
  { name: "vote, frame", tags: { "quorate/vote/v2": "0.1.0", "quorate/batch/v1": "0.1.0" } },
  {
    name: "pre-charter votes and trustees, in old evidence",
    tags: { "quorate/vote/v1": "0.2.0", "quorate/trustee-set/v1": "0.2.0" },
  },
  {
    name: "statement on a block, report to the log, the ledger's roll call",
    tags: {
      "quorate/log/v1": "0.1.0",
      "quorate/report/v1": "0.8.0",
      "quorate/roll-call/v1": "0.1.0",
    },
  },
  {
    name: "receipt, presence, announced formats",
    tags: {
      "quorate/receipt/v1": "0.1.0",
      "quorate/presence/v1": "0.1.0",
      "quorate/formats/v1": "0.2.0",
    },
  },
  {
    name: "signature on a card, on an evidence file",
    tags: {
      "quorate/card/v1": "0.1.0",
      "quorate/card/v2": "0.7.0",
      "quorate/evidence-file/v1": "0.1.0",
    },
  },
  { name: "a node's request for abort certificates", tags: { "quorate-abort-request/1": "0.2.0" } },
  {
    name: "a submitter's request for a ledger tile",
    tags: { "quorate/ledger-request/v1": "0.7.0" },
  },
  {
    name: "gossip, the trustees' log, consensus",
    tags: {
      "quorate/CLUSTER/votes/1": "0.1.0",
      "/quorate/CLUSTER/log/1": "0.1.0",
      "/quorate/CLUSTER/consensus/1": "0.3.0",
    },
  },
  {
    name: "request to dial back, observers' routes",
    tags: { "/quorate/CLUSTER/dial-back/1": "0.2.0", "/quorate/CLUSTER/routes/1": "0.3.0" },
  },
  { name: "pre-votes", tags: { "/quorate/CLUSTER/pre-votes/1": "0.8.0" } },
  { name: "request for a node's time", tags: { "/quorate/CLUSTER/clock/1": "0.7.0" } },
  { name: "request for a document", tags: { "/quorate/CLUSTER/documents/1": "0.8.0" } },
  { name: "watches' reports", tags: { "/quorate/CLUSTER/watches/1": "0.4.0" } },
  {
    name: "state hash, signature on a snapshot",
    tags: { "quorate/state/v1": "0.2.0", "quorate/snapshot/v1": "0.2.0" },
  },
  { name: "events", tags: { "quorate.events.v1": "0.1.0" } },
  {
    name: "a record's key, a log's KEY and hash",
    tags: {
      "quorate/record/v1": "0.1.0",
      "quorate/log-key/v1": "0.2.0",
      "quorate/log-hash/v1": "0.2.0",
    },
  },
];

/** The version that a release writes. Undefined if the format came later. */
export const versionIn = (release: Tag | Release, { versions }: StoredFormat): number | undefined =>
  Object.entries(versions).findLast(([since]) => isSince(release, since))?.[1];

export const storedBy = (release: Tag | Release): readonly StoredFormat[] =>
  STORED.filter((format) => versionIn(release, format) !== undefined);
