import { text } from "node:stream/consumers";
import { type NodeClient, Refusal, refuse, type TransactionView } from "@quorate/api";
import { NODE_STATUS, loopbackServer } from "@quorate/testkit";

export const DEADLINE_MS = 30_000;

const STATUS = { ...NODE_STATUS, rules: { ...NODE_STATUS.rules, deadlineMs: DEADLINE_MS } };

const COLLECTING = {
  status: "COLLECTING",
  settled: false,
  final: false,
  archived: false,
  value: null,
  reason: null,
  epoch: 1,
  openedAt: null,
  deadlineAt: null,
  unanimous: false,
  offenders: [],
  absent: null,
  violations: [],
  chain: null,
};

/** A node's API with answers that a test sets. The real client checks them against the contract. */
export class ScriptedNode {
  url = "";
  valueBits = 256;
  /** What it reads at every consumer. Its own cluster is the one that these views name. */
  consumer: Awaited<ReturnType<NodeClient["consumer"]>> | null = null;
  parksVote = (_txId: string): boolean => false;
  /** The votes that it took, in order. */
  readonly votes: { readonly txId: string; readonly value: string }[] = [];
  /** How an id differs from a collecting one. An id without an entry and a vote is unknown. */
  readonly views = new Map<string, Partial<TransactionView> | Refusal>();
  refuseVote: (txId: string) => Refusal | null = () => null;

  async start(): Promise<this> {
    const server = await loopbackServer((request, response) => {
      void text(request).then((body) => {
        const answer = this.reply(request.url ?? "", body);
        response.writeHead(answer.status).end(answer.body);
      });
    });
    this.url = server.url;
    return this;
  }

  /** Answers one HTTP request. */
  reply(path: string, body: string): { status: number; body: string } {
    const answer = this.#answer(path, body);
    if (answer instanceof Refusal)
      return { status: answer.status, body: JSON.stringify(answer.body) };
    return { status: 200, body: JSON.stringify(answer) };
  }

  /** The three calls of a voter, without a server and without the client's checks. */
  inProcess(): NodeClient {
    const calls: unknown = {
      status: async () => this.#answer("/v1/status", ""),
      voteBatch: async (votes: ScriptedNode["votes"]) => this.#take(votes),
      transaction: async (txId: string) => {
        const view = this.#answer(`/v1/transactions/${txId}`, "");
        return view instanceof Refusal ? null : view;
      },
    };
    return calls as NodeClient;
  }

  #answer(path: string, body: string): object {
    if (path === "/v1/status") return this.#status();
    if (this.consumer !== null && /^\/v1\/consumers\/\w+$/.test(path)) return this.consumer;
    if (path === "/v1/votes/batch") return this.#take(JSON.parse(body).votes);
    const txId = decodeURIComponent(path.slice("/v1/transactions/".length));
    const view = this.views.get(txId);
    if (view instanceof Refusal) return view;
    const votes = this.votes
      .filter((vote) => vote.txId === txId)
      .map(({ value }) => ({ nodeId: "self", value, issuedAt: "" }));
    if (view === undefined && votes.length === 0) return refuse("TX_UNKNOWN", { txId });
    return { ...COLLECTING, txId, votes, ...view };
  }

  #status(): object {
    const views = this.consumer?.views;
    const cluster = views && { clusterId: views.clusterId, contractAddress: views.recorder };
    return { ...STATUS, ...cluster, valueBits: this.valueBits };
  }

  #take(votes: ScriptedNode["votes"]): object {
    const results = votes.map((vote) => {
      const refusal = this.refuseVote(vote.txId);
      if (refusal !== null) return { httpStatus: refusal.status, ...refusal.body };
      if (this.parksVote(vote.txId))
        return { ...vote, httpStatus: 202, outcome: "PENDING", status: null, parked: true };
      this.votes.push(vote);
      return { ...vote, httpStatus: 200, outcome: "RECORDED", status: "COLLECTING" };
    });
    return { nodeId: "self", results };
  }
}
