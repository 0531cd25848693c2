import { assert, type BanReason, type EvidenceGrade } from "@quorate/core";
import { StoreError, type TxCommit, type VersionedSnapshot } from "@quorate/core/ports";
import { allStored, type TallyClient, type TallyFixture, txIdOf, valueOf } from "@quorate/testkit";
import { expect } from "vitest";
import { unordered } from "./canonical.ts";
import { type CommitEntry, TALLY_TXS, type TallyCommand } from "./tally-commands.ts";

const START_MS = Date.UTC(2026, 0, 1);
const PAGE = 2;
const TX_IDS = TALLY_TXS.map(txIdOf);

type Moment = Awaited<ReturnType<typeof momentOf>>;

/** What a step left in a store, in the store's own revisions. */
async function momentOf(store: TallyClient) {
  const [revision, txs, bans, config] = await Promise.all([
    store.revision(),
    Promise.all(TX_IDS.map((txId) => store.read(txId))),
    store.readBans(),
    store.readConfig(),
  ]);
  assert(
    [...txs, bans].every((read) => read.revision === revision),
    "nobody else writes, so every read is of the newest revision",
  );
  return { revision, txs: new Map(txs.map((tx) => [tx.snapshot.txId, tx])), bans, config };
}

/** Carries commands out on one store. It reports steps in the place of revisions: on these two stores can agree. */
export class TallyDriver {
  readonly store: TallyClient;
  /** One for each step, after the one of the new cluster. */
  readonly moments: Moment[] = [];
  readonly #fixture: TallyFixture;
  /** By node: where its newest write of receipts began, and its highest number. */
  readonly #receipts = new Map<number, readonly [first: number, last: number]>();

  constructor(store: TallyClient, fixture: TallyFixture) {
    this.store = store;
    this.#fixture = fixture;
  }

  async open(): Promise<void> {
    expect(await this.store.initCluster(this.#fixture.charter)).toBe("created");
    this.moments.push(await momentOf(this.store));
  }

  /** What a caller read so many steps ago. */
  ago(age: number): Moment {
    return this.moments.at(-1 - age) ?? this.moments[0] ?? expect.fail("it is open");
  }

  /** The step that made a revision; 0 for none. */
  stepOf(revision: bigint): number {
    const step = this.moments.findIndex((moment) => moment.revision >= revision);
    return step < 0 ? this.moments.length : step;
  }

  /** @returns the store's answer, and everything that a caller can read after it */
  async perform(command: TallyCommand): Promise<unknown> {
    const answer = await this.#call(command).catch((error: unknown) => {
      if (error instanceof StoreError && error.code === "REFUSED") return "REFUSED";
      throw error;
    });
    this.moments.push(await momentOf(this.store));
    const { txs, bans, config } = this.ago(0);
    return {
      answer,
      txs: [...txs.values()].map((tx) => this.#shown(tx)),
      bans: bans.bans,
      banSteps: new Map([...bans.versions].map(([peer, version]) => [peer, this.stepOf(version)])),
      config: { ...config, epochVersion: this.stepOf(config.epochVersion) },
      receipts: await this.store.readReceipts(100),
      listed: await this.#listed(),
      count: await this.store.countTransactions(),
      violations: await this.#violations(),
    };
  }

  async #call(command: TallyCommand): Promise<unknown> {
    const { store } = this;
    switch (command.kind) {
      case "commit": {
        const commits = command.entries.map((entry) => this.#commitOf(entry));
        const outcomes = await store.commit(
          commits,
          this.ago(command.epochAge).config.epochVersion,
        );
        return outcomes.map((one) =>
          one.kind === "committed" ? one.kind : { ...one, fresh: this.#shown(one.fresh) },
        );
      }
      case "violation": {
        const { violation, ban } = this.#offence(command.tx, command);
        const nodeId = command.named ? ban.nodeId : null;
        const entry = { violation: { ...violation, nodeId }, ban: { ...ban, nodeId } };
        return await store.recordViolation(entry);
      }
      case "ban": {
        const entry = this.#offence(command.tx, { ...command, type: "DOUBLE_VOTING" });
        const version = this.ago(command.age).bans.versions.get(entry.ban.peerId) ?? 0n;
        return await store.restoreBan(entry, version);
      }
      case "receipts": {
        // The next numbers, or those of the last write again, and perhaps more.
        const { node, again, count } = command;
        const [before, last] = this.#receipts.get(node) ?? [1, 0];
        const first = again ? before : last + 1;
        this.#receipts.set(node, [first, Math.max(last, first + count - 1)]);
        const receipts = Array.from({ length: count }, (_, i) =>
          this.#fixture.receipt(node, first + i, START_MS + (first + i) * 10),
        );
        return await store.recordReceipts(receipts);
      }
      case "trustees": {
        const { members, age, what } = command;
        let charter = this.ago(0).config.set;
        for (let i = 0; i < { "in-force": 0, next: 1, "too-far": 2 }[what]; i++)
          charter = this.#fixture.next(charter, members, members.length);
        const { epochVersion } = this.ago(age).config;
        return await store.advanceCharter({ charter, signatures: [] }, epochVersion);
      }
      case "purge":
        return await store.purge(
          command.requests.map(({ tx, level, age }) => ({
            txId: txIdOf(tx),
            level,
            throughRevision: this.ago(age).revision,
          })),
        );
      default:
        return command satisfies never;
    }
  }

  #commitOf({ tx, age, bansAge, status, decision, ...entry }: CommitEntry): TxCommit {
    const txId = txIdOf(tx);
    const newVotes = entry.votes.map((v) => this.#fixture.vote(v.node, txId, valueOf(v.value)));
    const all = [...(this.ago(0).txs.get(txId)?.snapshot.votes.values() ?? []), ...newVotes];
    const countOf = (value: bigint): number => all.filter((v) => v.vote.value === value).length;
    const isAbort = status === "ABORTED_BYZANTINE";
    const submit = { kind: "SUBMIT", value: valueOf(7) } as const;
    const abort = { kind: "ABORT", reason: "SPLIT_VOTE" } as const;
    const record = {
      epoch: this.#fixture.charter.epoch,
      excluded: [],
      openedAtMs: this.moments.length,
      deadlineAtMs: null,
      value: status === "COLLECTING" || isAbort ? null : submit.value,
      unanimous: false,
      thresholdAtMs: null,
      reason: isAbort ? abort.reason : null,
      offenders: [],
      absent: null,
      chain: null,
    };
    return {
      version: this.ago(age).txs.get(txId)?.version ?? 0n,
      bansSeen: this.ago(bansAge).revision,
      writes: {
        txId,
        newVotes,
        counts: new Map(newVotes.map(({ vote }) => [vote.value, countOf(vote.value)])),
        status,
        record: entry.withRecord ? record : null,
        decision: decision === null ? null : decision === "SUBMIT" ? submit : abort,
        violations: entry.violations.map(
          (one) => this.#offence(tx, { ...one, grade: "OPINION" }).violation,
        ),
        bans: entry.bans.map((one) => this.#offence(tx, { ...one, type: "MINORITY_VOTE" }).ban),
      },
    };
  }

  #offence(
    tx: string,
    { node, type, grade }: { node: number; type: BanReason; grade: EvidenceGrade },
  ) {
    const { peerId, nodeId } = this.#fixture.members[node]?.trustee ?? expect.fail("no trustee");
    // Of the right shape, which is all that a store asks.
    const silence = { nodeId, openedAtMs: 1, deadlineAtMs: 2, voted: [] };
    const evidence = { type: "SILENT_FAILURE", ...silence } as const;
    const common = { peerId, nodeId, grade, evidence };
    const atMs = START_MS + this.moments.length;
    return {
      violation: { ...common, txId: txIdOf(tx), type, detectedAtMs: atMs },
      ban: { ...common, reason: type, bannedAtMs: atMs },
    };
  }

  #shown({ snapshot, version }: VersionedSnapshot): unknown {
    const votes = unordered([...snapshot.votes].map(([id, { vote, proof }]) => [id, vote, proof]));
    return { ...snapshot, votes, step: this.stepOf(version) };
  }

  /** In the order of opening; between those that one call opened, in Txns of their own, there is none. */
  async #listed(): Promise<unknown> {
    const stored = await allStored(this.store, PAGE);
    const listed = stored.map(({ txId, status, record }) => ({ txId, status, record }));
    const steps = listed.map(({ txId }) =>
      this.moments.findIndex(({ txs }) => txs.get(txId)?.version !== 0n),
    );
    expect(steps).toEqual(steps.toSorted((a, b) => a - b));
    return unordered(listed);
  }

  /** By pages and by transaction, which must be the same. */
  async #violations(): Promise<unknown> {
    const paged: unknown[] = [];
    let after: string | null = null;
    do {
      const page = await this.store.listViolations({ after, limit: PAGE });
      paged.push(...page.violations);
      after = page.next;
    } while (after !== null);
    const byTx = await Promise.all(TX_IDS.map((txId) => this.store.readViolations(txId)));
    expect(unordered(byTx.flat())).toEqual(unordered(paged));
    return paged;
  }
}
