import type {
  AccusationJournal,
  FeedFile,
  LostFile,
  MetricsFactory,
  OutcomeJournal,
  PreVoteLink,
  ReviewFile,
  StaleMark,
  Tracer,
  TrusteeSigner,
  VoteJournal,
  VoteSigner,
} from "@quorate/core/ports";
import type { IdlePace, Problems } from "@quorate/core/runtime";
import type { TrustedCharters } from "./shared/contract/trusted-charters.ts";
import type { IdSource } from "./trustee/feed/id-sources.ts";
import type { ModeOptions, OrderingMode } from "./trustee/ordering-mode.ts";
import type { QuestionPorts } from "./trustee/questions/questions.ts";
import type { NodeUses } from "./trustee/uses.ts";
import type { OpenOldIds } from "./trustee/voting/old-ids.ts";
import type { PublisherOptions } from "./trustee/voting/vote-publisher.ts";

export interface TrusteeNodeOptions extends ModeOptions {
  readonly publisher: Omit<PublisherOptions, "nodeId">;
  /** The TTL of the presence lease, in seconds. */
  readonly presenceTtlSeconds: number;
  readonly apiUrl: string | null;
  readonly version: string;
}

/** Everything through which a node reaches the world. A simulated node has all of it too. */
export interface TrusteeNodeDependencies
  extends NodeUses<"clock" | "logger" | "recover" | "verify" | "chain" | "gossip"> {
  readonly mode: OrderingMode;
  readonly charters: TrustedCharters;
  readonly preVoteLink: PreVoteLink;
  /** Signs votes. */
  readonly signer: VoteSigner;
  /** Signs the documents that the contract verifies, with the trustee's EVM key. */
  readonly certifier: TrusteeSigner;

  readonly journal: VoteJournal;
  readonly outcomes: OutcomeJournal;
  readonly accusations: AccusationJournal;
  readonly bans: AccusationJournal;
  readonly staleMark: StaleMark;
  readonly reviewFile: ReviewFile;
  readonly feedFile: FeedFile;
  readonly lostFile: LostFile;
  readonly questions: QuestionPorts;
  /**
   * Opens the list of ids that the cluster used before its migration. Called only if the charter
   * names such a list.
   */
  readonly openOldIds: OpenOldIds;
  /** Where the outcome feed finds ids besides the node's journal and tally, in this order. */
  readonly idSources: readonly IdSource[];

  readonly idlePace: IdlePace;
  readonly metrics: MetricsFactory;
  readonly tracer: Tracer;
  /** Where the whole process's jobs report failures. */
  readonly problems: Problems;
  readonly diskProblem: () => string | null;
  /**
   * Called when the node can't continue, for example if it lost its position in the change stream
   * or another process uses its key. The process should exit.
   */
  readonly onFatal: (error: unknown) => void;
}
