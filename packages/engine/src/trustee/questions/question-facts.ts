import {
  type AttemptFacts,
  attemptId,
  attemptIn,
  emptySnapshot,
  excludedBy,
  type NodeId,
  type Question,
  type QuestionFacts,
  type QuestionName,
  type TxId,
  type TxSnapshot,
  type Value,
  validVotes,
} from "@quorate/core";
import type { OutcomeJournal, VoteJournal } from "@quorate/core/ports";
import type { Muted } from "../../shared/evidence/muted.ts";
import type { SeenVotes } from "../../shared/evidence/seen-votes.ts";
import type { Uses } from "../../shared/uses.ts";
import type { KnownResults } from "../outcomes/known-results.ts";
import type { PreVotes } from "../pre-votes/pre-votes.ts";
import { type CharterForDependencies, charterFor } from "../voting/charter-for.ts";
import type { QuestionOptions } from "./questions.ts";
import type { Roster } from "./roster.ts";

export interface FactsDependencies
  extends Uses<"clock" | "config" | "view">,
    CharterForDependencies {
  readonly journal: Pick<VoteJournal, "get">;
  readonly outcomes: Pick<OutcomeJournal, "get">;
  readonly muted: Pick<Muted, "sift">;
  readonly seen: Pick<SeenVotes, "complete">;
  readonly results: Pick<KnownResults, "pendingAbortOf">;
  readonly preVotes: Pick<PreVotes, "on">;
  readonly roster: Pick<Roster, "trustees">;
  /** False while this trustee's votes would be refused, as under a ban. */
  readonly mayVote: () => boolean;
  /** The value of a question's vote that is being cast. The journal may not have it yet. */
  readonly castingValue: (txId: TxId) => Value | undefined;
}

/** The facts that all questions share at one moment. */
export type Moment = Omit<QuestionFacts, "preVotes" | "attempt">;

/** Gathers and verifies what the rules of `core` need to know about a question. It stores nothing. */
export class FactsReader {
  readonly #options: Pick<QuestionOptions, "expireAfterMs"> & { readonly nodeId: NodeId };
  readonly #deps: FactsDependencies;

  constructor(
    options: Pick<QuestionOptions, "expireAfterMs"> & { readonly nodeId: NodeId },
    dependencies: FactsDependencies,
  ) {
    this.#options = options;
    this.#deps = dependencies;
  }

  now(): Moment {
    const { clock, config, roster, mayVote } = this.#deps;
    return {
      nowMs: Math.floor(clock.nowMs()),
      self: this.#options.nodeId,
      charter: config().set,
      trustees: roster.trustees(),
      canSign: mayVote(),
      expireAfterMs: this.#options.expireAfterMs,
    };
  }

  /** @param snapshot from the node's cache or its store, which both drop forged violations */
  of({ name }: Question, snapshot: TxSnapshot, moment: Moment): QuestionFacts {
    const { nowMs, self, charter, trustees, canSign, expireAfterMs } = moment;
    const preVotes = this.#deps.preVotes.on(name);
    const attempt = this.#attemptOf(snapshot);
    return { nowMs, self, charter, trustees, canSign, expireAfterMs, preVotes, attempt };
  }

  /** The facts without a read of the store. They may lack an old attempt's votes, so never vote on them. */
  cached(question: Question, moment: Moment): QuestionFacts {
    const { view, outcomes } = this.#deps;
    const txId = attemptId(question.name, attemptIn(question));
    const cached = view.snapshot(txId);
    if (cached !== null && cached.version > 0n) return this.of(question, cached.snapshot, moment);
    const isAborted = outcomes.get(txId)?.kind === "abort";
    const status = isAborted ? "ABORTED_BYZANTINE" : null;
    return this.of(question, { ...emptySnapshot(txId), status }, moment);
  }

  /** This trustee's binding vote on an attempt, or null. */
  voteOn(name: QuestionName, attempt: number): Value | null {
    return this.#ownValue(attemptId(name, attempt)) ?? null;
  }

  #ownValue(txId: TxId): Value | undefined {
    return this.#deps.castingValue(txId) ?? this.#deps.journal.get(txId)?.value;
  }

  #attemptOf(whole: TxSnapshot): AttemptFacts {
    const { txId, status, record, claim, decision } = whole;
    const { config, outcomes, muted, seen, results, verify } = this.#deps;
    const { nodeId: self } = this.#options;
    const charter = charterFor(whole, config(), this.#deps);
    const isAborted =
      claim === null && (status === "ABORTED_BYZANTINE" || decision?.kind === "ABORT");
    // A writer of etcd can delete dissent, so an abort includes the votes that were seen earlier.
    const seenVotes = isAborted ? seen.complete(whole) : whole;
    const snapshot = whole.votes.size > 0 ? muted.sift(seenVotes, charter) : seenVotes;
    const votes = this.#verifiedValues(snapshot);

    const stored = snapshot.votes.get(self);
    const [inTally] = stored
      ? validVotes({ txId, votes: new Map([[self, stored]]) }, charter, verify)
      : [];
    const ownValue = this.#ownValue(txId) ?? inTally?.vote.value;
    const endsAtMs = isAborted ? results.pendingAbortOf(txId)?.finalAfterMs : record?.deadlineAtMs;
    return {
      charter,
      isStranded: record !== null && record.epoch !== charter.epoch,
      // In etcd mode only the sifted record may have an exclusion, and in BFT mode only the stored one.
      excluded: [...excludedBy(snapshot.record, charter), ...excludedBy(record, charter)],
      isAborted,
      isAbortFinal: isAbortFinal(txId, outcomes),
      endsAtMs: endsAtMs ?? null,
      claim,
      votes,
      ownVote:
        ownValue === undefined ? null : { value: ownValue, isInTally: inTally !== undefined },
    };
  }

  /** Each vote is verified under the charter that it names, so a forged record can't hide one. */
  #verifiedValues({ txId, votes, violations }: TxSnapshot): ReadonlyMap<NodeId, Value> {
    const { config, verify } = this.#deps;
    const values = new Map<NodeId, Value>();
    for (const [epoch, some] of Map.groupBy(votes, ([, { vote }]) => vote.epoch)) {
      const charter = config().sets.get(epoch);
      const valid = charter ? validVotes({ txId, votes: new Map(some) }, charter, verify) : [];
      for (const { vote } of valid)
        if (!violations.get(vote.nodeId)?.has("DOUBLE_VOTING")) values.set(vote.nodeId, vote.value);
    }
    return values;
  }
}

export function isAbortFinal(txId: TxId, outcomes: FactsDependencies["outcomes"]): boolean {
  const outcome = outcomes.get(txId);
  return outcome?.kind === "abort" && outcome.final;
}
