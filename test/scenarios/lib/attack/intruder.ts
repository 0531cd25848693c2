import { readFileSync } from "node:fs";
import { join } from "node:path";
import {
  type Batch,
  batchIdOf,
  type Charter,
  decide,
  decideClaim,
  decideConfirm,
  type Evidence,
  type EvmAddress,
  emptySnapshot,
  orderSignatures,
  type ResultBatch,
  type Signature,
  type SignedCharter,
  type SignedVote,
  signingDigest,
  type TxId,
  type TxSnapshot,
  type TxWrites,
  type VerifiedVote,
  voteToJson,
} from "@quorate/core";
import { ChainError, type TxCommit } from "@quorate/core/ports";
import type { LocalNode } from "@quorate/dev/cluster";
import { createEvmChain, recoverSigner, sendCall } from "@quorate/evm";
import { createLogger, systemClock } from "@quorate/platform/telemetry";
import { type TestCluster, txIdOf, valueOf } from "@quorate/testkit";
import { Etcd3 } from "etcd3";
import { Client } from "pg";
import { recordKey } from "../check/judge.ts";
import { agreeing, membersOf, tallyStore, votesOn } from "../cluster/trustees.ts";
import type { Stage } from "./stage.ts";

type Proof = Exclude<Evidence, { type: "SILENT_FAILURE" }>;

const COMMITS_MAX = 20;
/** Trustees sign within a second, and look again at what they can't sign after one, two and four. */
const PATIENCE_MS = 6_000;
const POLL_MS = 100;
/** What a status takes: each step is the product's own. */
const STEPS = { THRESHOLD_REACHED: 1, SUBMITTED: 2, CONFIRMED: 3 } as const;

/**
 * Whoever has one foothold, and does all that it gives: writes anything to etcd by the product's own client, which believes
 * every vote here; writes to PostgreSQL; signs with a bad trustee's keys, and brings to the contract what it can get.
 */
export class Intruder {
  readonly store: ReturnType<typeof tallyStore>;
  readonly #stage: Stage;
  /** The cluster's first charter. */
  readonly set: Charter;
  /** All trustees with their keys. Only `own` is the intruder's; the others sign what a scenario has them sign. */
  readonly members: TestCluster["nodes"];
  /** The cluster's keys as they are. */
  readonly keys: ReturnType<Etcd3["namespace"]>;

  private constructor(stage: Stage, hosts: readonly string[], etcd: Etcd3) {
    const { clusterId } = stage.cluster;
    this.#stage = stage;
    this.set = stage.cluster.set;
    this.store = tallyStore(hosts, clusterId);
    this.members = membersOf(stage.cluster);
    this.keys = etcd.namespace(`/quorate/${clusterId}/`);
  }

  /** @param hosts default the cluster's etcd */
  static async enter(stage: Stage, hosts = stage.cluster.places.etcd): Promise<Intruder> {
    const etcd = new Etcd3({ hosts: [...hosts] });
    const intruder = new Intruder(stage, hosts, etcd);
    await intruder.store.start();
    stage.context.atEnd(async () => {
      await intruder.store.stop();
      etcd.close();
    });
    return intruder;
  }

  /** The bad trustee. */
  get own(): TestCluster["nodes"][number] {
    const own = this.members.find(({ nodeId }) => this.#stage.evil.includes(nodeId));
    if (own === undefined) throw new Error("an intruder has a trustee's keys");
    return own;
  }

  /** A vote of each trustee of a charter, all signed with the bad trustee's key. */
  votes(txId: string, value: bigint, set = this.set): readonly VerifiedVote[] {
    const nodes = set.trustees.map((trustee) => ({ ...this.own, ...trustee, trustee }));
    const forgers = { set, nodes, verify: () => true, recover: recoverSigner };
    return votesOn(forgers, [{ txId, value }]).get(txIdOf(txId)) ?? [];
  }

  /** The votes on a transaction that etcd holds, by trustee. */
  async stored(txId: string) {
    return (await this.store.read(txIdOf(txId))).snapshot.votes;
  }

  /** Writes that these votes were cast, and that everything up to a status came of them. */
  async pretend(
    votes: readonly VerifiedVote[],
    status: keyof typeof STEPS,
    set = this.set,
  ): Promise<void> {
    const txId = votes[0]?.vote.txId;
    if (txId === undefined) throw new Error("somebody must seem to have voted");
    const verify = (): boolean => true;
    const context = agreeing({ set, verify });
    const input = { votes, nowMs: Date.now(), deadlinePassed: false };
    const steps: readonly ((snapshot: TxSnapshot) => TxWrites | null)[] = [
      () => decide(emptySnapshot(txId), input, context).writes,
      (snapshot) => {
        const claim = decideClaim(snapshot, set, verify);
        return claim.kind === "claim" ? claim.writes : null;
      },
      (snapshot) => decideConfirm(snapshot, { txHash: `0x${"ab".repeat(32)}`, blockNumber: "1" }),
    ];
    for (const step of steps.slice(0, STEPS[status])) await this.#write(txId, step);
  }

  async #write(txId: TxId, step: (snapshot: TxSnapshot) => TxWrites | null): Promise<void> {
    for (let tries = 0; tries < COMMITS_MAX; tries++) {
      const { snapshot, version, revision } = await this.store.read(txId);
      const writes = step(snapshot);
      if (writes === null) throw new Error(`${txId} is ${snapshot.status}: nothing follows`);
      if (await this.commit({ version, writes, bansSeen: revision, votesSeen: revision })) return;
    }
    throw new Error(`${txId} can't be written`);
  }

  /** @returns whether etcd took it */
  async commit(commit: TxCommit): Promise<boolean> {
    const { epochVersion } = await this.store.readConfig();
    return (await this.store.commit([commit], epochVersion))[0]?.kind === "committed";
  }

  /** Overwrites fields of a transaction's record. */
  async rewrite(txId: string, fields: object): Promise<void> {
    const key = `transactions/${txId}`;
    const record: object = JSON.parse((await this.keys.get(key).string()) ?? "{}");
    await this.keys.put(key).value(JSON.stringify({ ...record, ...fields }));
  }

  /** Removes all that etcd has of a transaction, as if it had never been. */
  async erase(txId: string): Promise<void> {
    for (const one of ["transaction_status", "transactions", "decisions", "claims"])
      await this.keys.delete().key(`${one}/${txId}`);
    for (const many of ["votes", "vote_counts", "violations"])
      await this.keys.delete().prefix(`${many}/${txId}/`);
  }

  /** Writes that a trustee is banned for having voted twice, with these votes of its own as the proof. */
  async accuse(node: LocalNode, one: SignedVote, other: SignedVote): Promise<void> {
    const [first, second] = [voteToJson(one, node.peerId), voteToJson(other, node.peerId)];
    await this.ban(node, one.vote.txId, { type: "DOUBLE_VOTING", first, second });
  }

  /** Writes a violation and a ban that call any evidence a proof. */
  async ban({ peerId, nodeId }: LocalNode, txId: string, evidence: Proof): Promise<void> {
    const who = { peerId, nodeId, grade: "PROOF", evidence } as const;
    await this.store.recordViolation({
      violation: { ...who, txId: txIdOf(txId), type: evidence.type, detectedAtMs: Date.now() },
      ban: { ...who, reason: evidence.type, bannedAtMs: Date.now() },
    });
  }

  /** Puts a value that nobody voted into PostgreSQL, past all that guards its tables. */
  async insert(txId: string, value: bigint, state: "QUEUED" | "FINALIZED"): Promise<void> {
    const { clusterId, places, place } = this.#stage.cluster;
    const key = Buffer.from(recordKey(clusterId, txId).slice(2), "hex");
    const client = new Client({ connectionString: places.postgresUrl });
    await client.connect();
    try {
      await client.query(`SET search_path TO "${places.schema}"`);
      await client.query("SET session_replication_role TO replica");
      await client.query("INSERT INTO tombstone (tx_id, value) VALUES ($1, $2)", [txId, value]);
      await client.query(
        `INSERT INTO submission
            (tx_id, key, value, trustee_epoch, decision_revision, chain_id, state, finalized_at)
          VALUES ($1, $2, $3, 1, 1, $4, $5, CASE WHEN $5 = 'FINALIZED' THEN now() END)`,
        [txId, key, value, place.chain.chainId, state],
      );
    } finally {
      await client.end();
    }
  }

  /** A batch of one result. */
  result(txId: string, value: bigint, charter = this.set): ResultBatch {
    const items = [{ txId: txIdOf(txId), value: valueOf(value) }];
    return { kind: "results", charter: charter.fingerprint, items };
  }

  /** Puts a result before the trustees in the submitter's place. @returns what it got, to be delivered */
  async collect(txId: string, value: bigint, charter = this.set): Promise<Collected> {
    const batch = this.result(txId, value, charter);
    return { batch, charter, signatures: await this.signaturesFor(batch, charter) };
  }

  /** Asks the trustees to sign anything, signs it itself, and waits for the others. */
  async signaturesFor(batch: Batch, charter = this.set): Promise<Collected["signatures"]> {
    const id = batchIdOf(batch, charter.clusterId);
    const { address } = this.own.certifier;
    const signatures = new Map([[address, this.#sign(this.own, id)]]);
    await this.store.ask(batch);
    await this.store.answer(id, address, this.#sign(this.own, id));
    const untilMs = performance.now() + PATIENCE_MS;
    while (performance.now() < untilMs && signatures.size < charter.threshold) {
      // The submitter may take it back: what came stays with whoever has read it.
      const asked = (await this.store.asked()).find((one) => one.id === id);
      for (const [signer, signature] of asked?.signatures ?? []) signatures.set(signer, signature);
      await this.#stage.rest(POLL_MS);
    }
    return signatures;
  }

  /** Brings results to the contract with whatever signatures there are. @returns whether it took them */
  async deliver({ batch, charter, signatures }: Collected): Promise<boolean> {
    const certificate = { batch, signatures: orderSignatures(signatures) };
    return await this.#call(this.#chain().encodeDelivery({ certificate, charter }));
  }

  /** The next charter, signed by so many trustees, the bad one first. */
  signed(charter: Charter, count: number): SignedCharter {
    const others = this.members.filter((one) => one !== this.own);
    const signatures = [this.own, ...others].slice(0, count).map((member) => {
      return [member.certifier.address, this.#sign(member, charter.fingerprint)] as const;
    });
    return { charter, signatures: orderSignatures(new Map(signatures)) };
  }

  /** Brings a second charter to the contract. @returns whether it took it */
  advance(next: SignedCharter): Promise<boolean> {
    return this.#call(this.#chain().encodeAdvance(this.set, next));
  }

  /** Writes to etcd that a charter is in force, under every key that says so. */
  async install(next: SignedCharter): Promise<void> {
    const { threshold, trustees } = next.charter;
    const { epochVersion } = await this.store.readConfig();
    await this.store.advanceCharter(next, epochVersion);
    await this.keys.put("config/threshold").value(threshold);
    await this.keys.put("config/total_nodes").value(trustees.length);
  }

  #sign({ certifier }: TestCluster["nodes"][number], document: Charter["fingerprint"]): Signature {
    const { chainId, contractAddress: contract } = this.#stage.cluster.place.chain;
    return certifier.sign(signingDigest(document, { chainId, contract }));
  }

  #chain() {
    const { chain, clusterId } = this.#stage.cluster.place;
    return createEvmChain({ ...chain, clusterId, timeoutMs: 10_000 }, dependencies());
  }

  async #call(data: `0x${string}`): Promise<boolean> {
    const { place, directory } = this.#stage.cluster;
    const privateKey = readFileSync(join(directory, this.own.nodeId, "evm.key"), "utf8").trim();
    try {
      const to = place.chain.contractAddress;
      await sendCall({ ...place.chain, privateKey }, { to, data }, dependencies());
      return true;
    } catch (error) {
      if (error instanceof ChainError && error.code === "REVERTED") return false;
      throw error;
    }
  }
}

/** Results with the signatures that somebody has got for them. */
export interface Collected {
  readonly batch: ResultBatch;
  readonly charter: Charter;
  readonly signatures: ReadonlyMap<EvmAddress, Signature>;
}

const dependencies = () => ({
  clock: systemClock(),
  logger: createLogger({ level: "error", pretty: false, destination: "stderr" }),
});
