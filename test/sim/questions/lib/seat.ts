import type { PeerId, Question, QuestionName, Value } from "@quorate/core";
import type { CharterProposals, QuestionStore, VoteJournal } from "@quorate/core/ports";
import { overriding, recoverOnce, type TrusteeNode, verifyOnce } from "@quorate/engine";
import {
  MemoryGossip,
  memoryAccusationJournal,
  memoryCharterFile,
  memoryOutcomeJournal,
  memoryQuestionStore,
  memoryVoteJournal,
  type SimProcess,
  type TestNode,
} from "@quorate/testkit";
import { createFeedFile } from "../../../../packages/platform/src/journals/feed-file.ts";
import { createLostFile } from "../../../../packages/platform/src/journals/lost-file.ts";
import { createReviewFile } from "../../../../packages/platform/src/journals/review-file.ts";
import { LossyDisk } from "../../../kit/lossy-disk.ts";
import { Backend } from "./backend.ts";
import { Machine } from "./machine.ts";
import type { Recipe } from "./recipe.ts";
import type { World } from "./world.ts";

const SYNC_MS = 3;
const QUESTIONS = { expireAfterMs: 30 * 86_400_000, openMax: 1_000 };

/** A trustee's node, with the files that outlive its processes, and the program that uses it. */
export class Seat extends Machine<TrusteeNode> {
  readonly identity: TestNode;
  readonly peerId: PeerId;
  readonly backend: Backend;
  /** While set, the trustee runs the recipe, and its backend asks no question. */
  recipe: Recipe | null = null;
  /** The laws hold for honest trustees only. */
  isHonest = true;
  /** While set, the node tells the others that it is ready, and then signs no vote. */
  isMute = false;
  /** The questions that were written since the last sync. */
  readonly unsynced = new Map<QuestionName, Question>();
  /** Holds the outcome feed, the review of records and the sender's store. */
  readonly disk = new LossyDisk();
  readonly votes = memoryVoteJournal();
  outcomes = memoryOutcomeJournal();
  /** The newest process's parts. */
  store!: CharterProposals;
  gossip!: MemoryGossip;
  #questions = memoryQuestionStore();
  readonly #files = {
    charterFile: memoryCharterFile(),
    accusations: memoryAccusationJournal(),
    bans: memoryAccusationJournal(),
  };

  constructor(world: World, identity: TestNode) {
    super(world, identity.nodeId);
    this.identity = identity;
    this.peerId = identity.peerId;
    this.backend = new Backend(world, this);
  }

  step(): void {
    if (this.service !== null) (this.recipe ?? this.backend).step(this.service);
  }

  /** The value that would survive a power cut now. */
  syncedValue(name: QuestionName): Value | undefined {
    return this.#questions.restarted().get(name)?.value;
  }

  /** Only the file of questions is lost. The backend then asks everything again. */
  loseQuestions(): void {
    this.world.note("lost files", `${this.name} loses its file of questions`);
    this.crash();
    this.#questions = memoryQuestionStore();
    this.world.laws.holds.forget(this);
    this.backend.askAgain();
  }

  protected build(process: SimProcess): TrusteeNode {
    const { world, disk, identity } = this;
    const { clock } = process;
    const owner = { cluster: world.first.fingerprint };
    const gossip = new MemoryGossip(identity, world.gossipNetwork, {
      enter: (work) => process.enter(work),
    });
    const ports = world.servers.connect(this, process, gossip);
    this.outcomes = this.outcomes.restarted();
    disk.syncDelay = () => clock.sleep(SYNC_MS);
    process.onEnd(() => {
      gossip.crash();
      disk.powerCut((unsynced) => world.jitter.below(unsynced + 1));
      this.#questions = this.#questions.restarted();
      this.unsynced.clear();
    });
    const { node, order } = world.assemble(identity, ports, {
      ...this.#files,
      clock,
      chain: world.chainOf(process),
      gossip: this.#watchedGossip(gossip),
      verify: verifyOnce(world.keys.verify),
      recover: recoverOnce(world.keys.recover),
      logger: this.loggerOf(process),
      journal: this.#watchedJournal(process),
      outcomes: this.outcomes,
      feedFile: createFeedFile(disk.path("feed"), owner),
      lostFile: createLostFile(disk.path("lost"), owner),
      reviewFile: createReviewFile(disk.path("records"), owner),
      questions: { ...QUESTIONS, store: this.#watchedQuestions(process) },
      onFatal: (error) => this.exit(process, error),
      ...(!this.isHonest && this.#forgetfulParts()),
    });
    node.committed.subscribe(({ changes }) => world.laws.onChanges(changes));
    this.store = order.store;
    this.gossip = gossip;
    return node;
  }

  /** A faulty node forgets what it has signed, so it signs whatever the tally shows at the time. */
  #forgetfulParts() {
    return {
      outcomes: overriding(this.outcomes, { get: () => undefined }),
      staleMark: { read: () => null, set: () => {}, setRefused: () => {} },
    };
  }

  #watchedGossip(gossip: MemoryGossip): MemoryGossip {
    return overriding(gossip, {
      publish: (frame, options) => {
        this.world.laws.onFrame(this, frame);
        return gossip.publish(frame, options);
      },
    });
  }

  #watchedJournal({ clock }: SimProcess): VoteJournal {
    return overriding(this.votes, {
      append: async (entries) => {
        while (this.isMute) await clock.sleep(1_000);
        for (const { txId, value } of entries)
          if (this.votes.get(txId) === undefined) this.world.laws.onVote(this, txId, value);
        await this.votes.append(entries);
        await clock.sleep(SYNC_MS);
      },
    });
  }

  #watchedQuestions({ clock }: SimProcess): QuestionStore {
    const store = this.#questions;
    return overriding(store, {
      write: (writes) => {
        this.world.laws.onWrites(this, writes);
        store.write(writes);
        for (const question of writes.questions ?? []) this.unsynced.set(question.name, question);
      },
      sync: async () => {
        await clock.sleep(SYNC_MS);
        for (const question of this.unsynced.values())
          this.world.laws.holds.onSynced(this, question);
        this.unsynced.clear();
        await store.sync();
      },
    });
  }
}
