import {
  type Bytes32,
  type Charter,
  isExcusedSilence,
  LIMITS,
  type SignedCharter,
} from "@quorate/core";
import {
  type CharterProposal,
  type CharterProposals,
  type CharterStore,
  type PageRequest,
  type Presence,
  StoreError,
  type TallyReader,
  type TallyRetirement,
  type TransactionsPage,
} from "@quorate/core/ports";
import { type Offered, PROPOSALS_MAX, type Proposal } from "./peers/notes.ts";
import { type Head, type Violation, violationIdOf } from "./replicated/state.ts";
import { BlockStore } from "./storage/block-store.ts";
import type { BlockLog, LogStorage } from "./storage/log-storage.ts";
import { StateStore } from "./storage/state-store.ts";

type Port = TallyReader & CharterStore & CharterProposals;

export const refused = (message: string) =>
  new StoreError("REFUSED", message, { retryable: false });

/**
 * Reads the tally from a node's SQLite files. A CLI command on the same machine can use it too. It
 * sees the state up to a second late, and stores charter proposals for the node to broadcast.
 */
export class LogFiles implements CharterStore, CharterProposals {
  readonly blocks: BlockLog;
  readonly state: StateStore;

  /** @param storage the log's folder, or stores that are already open */
  constructor(storage: string | LogStorage, isOwner = false) {
    const isFolder = typeof storage === "string";
    this.blocks = isFolder ? new BlockStore(storage, isOwner) : storage.blocks;
    this.state = isFolder ? new StateStore(storage, isOwner) : storage.state;
  }

  protected head(): Head {
    const head = this.state.head();
    if (head === null) throw refused("the node has not begun its log yet");
    return head;
  }

  protected now(): bigint {
    return BigInt(this.head().height);
  }

  revision: Port["revision"] = async () => this.now();

  readConfig: Port["readConfig"] = async () => {
    const signed = [...this.head().charters];
    const kept = signed.slice(-LIMITS.epochsKept).map(({ charter }) => charter);
    const { charter: set } = signed.at(-1) as SignedCharter;
    const sets = new Map(kept.map((one) => [one.epoch, one]));
    return { set, sets, signed, epochVersion: BigInt(set.epoch) };
  };

  read: Port["read"] = async (txId) => {
    const { snapshot } = this.state.tx(txId);
    const revision = this.now();
    return { snapshot, version: snapshot.status === null ? 0n : revision, revision };
  };

  readVotesOf: Port["readVotesOf"] = async (nodeId, txIds) =>
    txIds.flatMap((txId) => this.state.tx(txId).snapshot.votes.get(nodeId) ?? []);

  readBans: Port["readBans"] = async () => ({
    revision: this.now(),
    bans: new Map(this.head().bans),
    versions: new Map(),
  });

  /**
   * Whether readers should see this violation. The state also holds missed votes that were excused,
   * which are hidden.
   */
  protected isHeldAgainst(violation: Violation): boolean {
    if (violation.type !== "SILENT_FAILURE") return true;
    const record = this.state.withoutVotes(violation.txId)?.snapshot.record ?? null;
    return !isExcusedSilence(violation, record);
  }

  readViolations: Port["readViolations"] = async (txId) =>
    this.state.violationsOf(txId).filter((one) => this.isHeldAgainst(one));

  listViolations: Port["listViolations"] = async ({ after, limit }) => {
    const id = Buffer.from(after ?? "", "base64url").toString();
    const violations = this.state.violationsAfter(id, limit);
    const last = violations[limit - 1];
    return {
      violations: violations.filter((one) => this.isHeldAgainst(one)),
      next: last ? Buffer.from(violationIdOf(last)).toString("base64url") : null,
    };
  };

  listOpen: Port["listOpen"] = async (page) => this.#list("open", page);

  listStored: Port["listStored"] = async (page) => this.#list("stored", page);

  /** Lists all stored ids, including archived ones and some that are not decided yet. */
  listDecided: TallyRetirement["listDecided"] = async ({ after, limit }) => {
    const txIds = this.state.idsAfter(after ?? "", limit);
    return { txIds, next: txIds[limit - 1] ?? null };
  };

  /** Lists all aborted ids, including archived ones. It reads no other rows. */
  listAborted: TallyRetirement["listDecided"] = async ({ after, limit }) => {
    const txIds = this.state.abortedAfter(after ?? "", limit);
    return { txIds, next: txIds[limit - 1] ?? null };
  };

  #list(which: "open" | "stored", { after, limit }: PageRequest): TransactionsPage {
    const [day = "0", id = ""] = after?.split("/") ?? [];
    const rows = this.state.pageAfter(which, Number(day), id, limit);
    const version = this.now();
    const transactions = rows.flatMap(({ snapshot: { txId, status, record } }) =>
      status && record ? { txId, status, record, created: version, version } : [],
    );
    const last = rows[limit - 1];
    return {
      transactions,
      orphans: [],
      next: last ? `${last.clocks.day}/${last.snapshot.txId}` : null,
    };
  }

  readPresence: Port["readPresence"] = async () => this.blocks.notes<Presence[]>("online").flat();

  /**
   * The stored charter proposals that could still follow the consensus log's charter. The contract
   * may be several charters ahead of the log.
   */
  offered(source = "%"): Offered[] {
    const current = this.head().charters.at(-1)?.charter;
    const mayFollow = ({ previous, epoch }: Charter): boolean =>
      previous === current?.fingerprint || epoch > (current?.epoch ?? 0) + 1;
    return this.blocks.notes<Offered>("proposals", source).map((one) => ({
      ...one,
      proposals: one.proposals.filter(({ charter }) => mayFollow(charter.charter)),
    }));
  }

  /**
   * Merges all trustees' proposals. An approval from a trustee's own node takes precedence, or else
   * a Byzantine peer could overwrite it.
   */
  readProposals: Port["readProposals"] = async () => {
    const { set } = await this.readConfig();
    const all = new Map<Bytes32, CharterProposal>();
    for (const { source, proposals } of this.offered())
      for (const { charter: signed, approvals } of proposals) {
        const { charter } = signed;
        const signatures = new Map(all.get(charter.fingerprint)?.signatures);
        for (const { signer, signature } of approvals) {
          const isOwn = source === null || set.byPeerId.get(source)?.evmAddress === signer;
          if (isOwn || !signatures.has(signer)) signatures.set(signer, signature);
        }
        all.set(charter.fingerprint, { charter, signatures });
      }
    return [...all.values()];
  };

  propose: Port["propose"] = async (charter) => this.#offer({ charter, signatures: [] }, []);

  approve: Port["approve"] = async (fingerprint, signer, signature) => {
    const all = await this.readProposals();
    const found = all.find((one) => one.charter.fingerprint === fingerprint);
    if (found === undefined) throw refused(`there is no proposal ${fingerprint}`);
    this.#offer({ charter: found.charter, signatures: [] }, [{ signer, signature }]);
  };

  /**
   * Stores one of this node's own proposals with its approvals. Beyond `PROPOSALS_MAX` the oldest
   * is evicted.
   */
  #offer(charter: SignedCharter, more: Proposal["approvals"]): void {
    const own = this.offered("own").flatMap(({ proposals }) => proposals);
    const same = own.find((one) => one.charter.charter.fingerprint === charter.charter.fingerprint);
    const kept = same?.approvals.filter(({ signer }) => signer !== more[0]?.signer) ?? [];
    const others = own.filter((one) => one !== same).slice(1 - PROPOSALS_MAX);
    const proposals = [...others, { charter, approvals: [...kept, ...more] }];
    this.blocks.note("proposals", "own", { source: null, proposals });
  }

  close(): void {
    this.state.db.close();
    this.blocks.close();
  }
}
