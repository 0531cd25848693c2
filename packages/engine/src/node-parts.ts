import type { ClusterConfig } from "@quorate/core/ports";
import type { Running } from "@quorate/core/runtime";
import type { Muted } from "./shared/evidence/muted.ts";
import type { SeenVotes } from "./shared/evidence/seen-votes.ts";
import type { NodeMetrics } from "./shared/monitoring/metrics.ts";
import type { TallyView } from "./shared/tally/tally-view.ts";
import type { Absences } from "./trustee/byzantine/absences.ts";
import type { Accusations } from "./trustee/byzantine/accusations.ts";
import type { ByzantineResponse } from "./trustee/byzantine/byzantine-response.ts";
import type { OutcomeFeed } from "./trustee/feed/outcome-feed.ts";
import type { TrusteeBoard } from "./trustee/monitoring/trustee-metrics.ts";
import type { NodeEvents } from "./trustee/node-events.ts";
import type { ConnectedMode } from "./trustee/ordering-mode.ts";
import type { Confirmations } from "./trustee/outcomes/confirmations.ts";
import type { Cosigner } from "./trustee/outcomes/cosigner.ts";
import type { KnownResults } from "./trustee/outcomes/known-results.ts";
import type { MayCosign } from "./trustee/outcomes/may-cosign.ts";
import type { MissedAborts } from "./trustee/outcomes/missed-aborts.ts";
import type { RecentAborts } from "./trustee/outcomes/recent-aborts.ts";
import type { PreVoteExchange } from "./trustee/pre-votes/pre-vote-exchange.ts";
import type { QuestionBook } from "./trustee/questions/question-book.ts";
import type { QuestionDesk } from "./trustee/questions/question-desk.ts";
import type { QuestionVoter } from "./trustee/questions/question-voter.ts";
import type { ReceiptBook } from "./trustee/receipts/receipt-book.ts";
import type { RecordFollower } from "./trustee/records/record-follower.ts";
import type { RecordReview } from "./trustee/records/record-review.ts";
import type { CommittedFeed } from "./trustee/tally/committed-feed.ts";
import type { Admission } from "./trustee/voting/admission.ts";
import type { Announcer } from "./trustee/voting/announcer.ts";
import type { Authors } from "./trustee/voting/authors.ts";
import type { DeadlineMonitor } from "./trustee/voting/deadline-monitor.ts";
import type { EarlierIds } from "./trustee/voting/earlier-ids.ts";
import type { Intake } from "./trustee/voting/intake.ts";
import type { LoneTransactions } from "./trustee/voting/lone-transactions.ts";
import type { VotePublisher } from "./trustee/voting/vote-publisher.ts";

/** The parts of an assembled node. `assembleNode` says what each does, and connects them. */
export interface NodeParts {
  /** The verified charters. `Dispatcher` keeps them current. */
  readonly current: { config: ClusterConfig };
  readonly events: NodeEvents;
  readonly metrics: NodeMetrics;
  readonly view: TallyView;
  readonly committed: CommittedFeed;
  readonly muted: Muted;
  readonly results: KnownResults;
  readonly follower: RecordFollower;
  readonly mode: ConnectedMode;

  readonly announcer: Announcer;
  readonly authors: Authors;
  readonly absences: Absences;
  readonly board: TrusteeBoard;
  readonly response: ByzantineResponse;
  readonly accusations: Accusations;
  readonly receipts: ReceiptBook;
  readonly preVotes: PreVoteExchange;

  readonly review: RecordReview;
  readonly outcomeFeed: OutcomeFeed;
  readonly seen: SeenVotes;
  readonly mayCosign: MayCosign;
  readonly cosigner: Cosigner;
  readonly confirmations: Confirmations;
  readonly aborts: RecentAborts;
  readonly missedAborts: MissedAborts;

  readonly book: QuestionBook;
  readonly desk: QuestionDesk;
  readonly voter: QuestionVoter;
  /** They start once the open ids are loaded. */
  readonly questionTasks: readonly Running[];
  readonly earlier: EarlierIds;
  readonly intake: Intake;
  readonly publisher: VotePublisher;
  readonly admission: Admission;
  readonly lone: LoneTransactions;
  readonly deadlines: DeadlineMonitor;

  /** The parts that run in the background from before the network port opens, by name. */
  readonly background: Readonly<Record<string, Running>>;
}
