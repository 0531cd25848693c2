import type { Charter } from "@quorate/core";
import {
  type CharterFile,
  type FinalityMode,
  noTracer,
  type QuestionStore,
} from "@quorate/core/ports";
import { NEVER_IDLE, Problems } from "@quorate/core/runtime";
import { TrustedCharters, TrusteeNode } from "@quorate/engine";
import type { TestCluster, TestNode } from "../builders.ts";
import { MemoryChain, type MemoryChainOptions } from "../chain/memory-chain.ts";
import { SimClock } from "../clocks.ts";
import { MemoryGossip, MemoryNetwork } from "../memory-gossip.ts";
import {
  memoryAccusationJournal,
  memoryCharterFile,
  memoryOutcomeJournal,
  memoryStaleMark,
  memoryVoteJournal,
} from "../journals/memory-journals.ts";
import { memoryLogger } from "../memory-logger.ts";
import { quietMetrics } from "../memory-metrics.ts";
import { memoryQuestionStore } from "../journals/memory-question-store.ts";
import {
  memoryFeedFile,
  memoryLostFile,
  memoryReviewFile,
} from "../journals/memory-record-files.ts";
import type { NodeBase, NodeOrder, SimMode, TrusteePorts } from "./ordering-mode.ts";
import { Trace } from "./trace.ts";

interface NodeSettings {
  readonly finality: FinalityMode;
  /** How many endpoints each node believes it has. With one, no result is final. */
  readonly endpoints: number;
  /** Between two frames of a node's own votes. */
  readonly frameIntervalMs: number;
  readonly presenceTtlSeconds: number;
}

const SETTINGS: NodeSettings = {
  finality: { kind: "finalized" },
  endpoints: 1,
  frameIntervalMs: 30,
  presenceTtlSeconds: 10,
};

/** The defaults of the settings `questions`. */
const QUESTIONS = { expireAfterMs: 30 * 86_400_000, openMax: 100_000 };

interface SimClusterOptions<Ports, Order extends NodeOrder> {
  readonly mode: SimMode<Ports, Order>;
  /** They may include nodes that only later charters name. */
  readonly keys: TestCluster;
  /** The charter that the contract is deployed with. Default: that of `keys`. */
  readonly first?: Charter;
  readonly settings?: Partial<NodeSettings>;
  readonly clock?: SimClock;
  readonly chain?: Omit<MemoryChainOptions, "cluster">;
  /** It must run on `clock`. Default: a network without delays or faults. */
  readonly gossipNetwork?: MemoryNetwork;
  readonly onLine?: ((line: string) => void) | undefined;
}

/** What one node has in place of the defaults, which are new and in memory. */
interface NodeParts extends Partial<TrusteePorts> {
  /** It supplies the link for pre-votes too. */
  readonly gossip?: MemoryGossip;
  readonly charterFile?: CharterFile;
  readonly questionStore?: QuestionStore | undefined;
}

/** A process that follows the charters. */
interface CharterReader
  extends Pick<NodeBase, "clock" | "chain" | "recover" | "logger" | "idlePace">,
    Pick<NodeOrder, "store" | "repairs"> {
  readonly file: CharterFile;
}

/**
 * A cluster of real nodes in one thread, under virtual time, in either ordering mode. It owns what
 * the nodes share: the clock, the chain and the gossip network. This is the only place where tests
 * assemble a node. The simulators extend it with their faults and laws.
 */
export class SimCluster<Ports, Order extends NodeOrder> {
  readonly keys: TestCluster;
  readonly first: Charter;
  readonly clock: SimClock;
  readonly chain: MemoryChain;
  readonly gossipNetwork: MemoryNetwork;
  readonly trace: Trace;
  readonly #mode: SimMode<Ports, Order>;
  readonly #settings: NodeSettings;

  constructor(options: SimClusterOptions<Ports, Order>) {
    const { keys, first = keys.set, clock = new SimClock() } = options;
    this.keys = keys;
    this.first = first;
    this.clock = clock;
    const cluster = { set: first, recover: keys.recover };
    this.chain = new MemoryChain({ ...options.chain, cluster }, { clock });
    this.gossipNetwork = options.gossipNetwork ?? new MemoryNetwork({ clock });
    this.trace = new Trace(clock, options.onLine);
    this.#mode = options.mode;
    this.#settings = { ...SETTINGS, ...options.settings };
  }

  /**
   * Builds a node, which has yet to start. Unless `parts` has `onFatal`, a fatal error is thrown.
   * @param ports what the ordering mode's parts of this node run on
   */
  assemble(
    identity: TestNode,
    ports: Ports,
    parts: NodeParts = {},
  ): { readonly node: TrusteeNode; readonly order: Order } {
    const {
      charterFile = memoryCharterFile(),
      feedFile = memoryFeedFile(),
      lostFile = memoryLostFile(),
      reviewFile = memoryReviewFile(),
      questionStore = memoryQuestionStore(),
      idlePace = NEVER_IDLE,
      tracer = noTracer,
      openOldIds = () => Promise.reject(new Error("this node has no list of old ids")),
      gossip = new MemoryGossip(identity, this.gossipNetwork),
      ...own
    } = parts;
    const shared = {
      clock: own.clock ?? this.clock,
      chain: own.chain ?? this.chain,
      verify: own.verify ?? this.keys.verify,
      recover: own.recover ?? this.keys.recover,
      metrics: own.metrics ?? quietMetrics,
      logger: own.logger ?? memoryLogger(),
      idlePace,
    };
    const { finality } = this.#settings;
    const order = this.#mode({ ...shared, identity, first: this.first, finality }, ports);
    const { mode, store, repairs } = order;
    const node = new TrusteeNode(this.#optionsOf(identity), {
      ...shared,
      mode,
      signer: identity.signer,
      certifier: identity.certifier,
      charters: own.charters ?? this.chartersOf({ ...shared, store, repairs, file: charterFile }),
      gossip,
      preVoteLink: gossip.preVoteLink,
      journal: memoryVoteJournal(),
      outcomes: memoryOutcomeJournal(),
      staleMark: memoryStaleMark(),
      accusations: memoryAccusationJournal(),
      bans: memoryAccusationJournal(),
      feedFile,
      lostFile,
      reviewFile,
      idSources: [],
      questions: { ...QUESTIONS, store: questionStore },
      problems: new Problems(shared),
      diskProblem: () => null,
      openOldIds,
      tracer,
      onFatal: (error) => {
        throw error;
      },
      ...own,
    });
    return { node, order };
  }

  /** The charters as one process verifies them. A submitter needs them too. */
  chartersOf(reader: CharterReader): TrustedCharters {
    const { clusterId, fingerprint: first } = this.first;
    return new TrustedCharters(
      { clusterId, first, finality: this.#settings.finality },
      { ...reader, addressOf: () => this.chain.contractAddress },
    );
  }

  #optionsOf({ nodeId }: TestNode): ConstructorParameters<typeof TrusteeNode>[0] {
    const { finality, endpoints, frameIntervalMs, presenceTtlSeconds } = this.#settings;
    return {
      clusterId: this.first.clusterId,
      nodeId,
      chain: { finality, endpoints },
      publisher: { windowMs: 4, intervalMs: frameIntervalMs, frameVotesMax: 256 },
      presenceTtlSeconds,
      apiUrl: null,
      version: "0",
    };
  }
}
