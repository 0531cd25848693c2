import { memoryChainSigner } from "@quorate/testkit";
import { beforeEach, describe, expect, test } from "vitest";
import { SubmitterGauges } from "./submitter-gauges.ts";
import { ETHER, SenderWorld } from "../testing/sender-world.ts";

let world: SenderWorld;
let gauges: SubmitterGauges;
let lastBackup: () => Promise<number>;

const forbidden = () => Promise.reject(new Error("permission denied for table backup_made"));
const gone = (): never => {
  throw new Error("connect ECONNREFUSED");
};
const value = (name: string): number | null => world.metrics.value(name);

beforeEach(() => {
  world = new SenderWorld();
  const { submissions, chain, clock, logger, metrics, problems } = world;
  const signer = memoryChainSigner(world.sender.address);
  lastBackup = async () => 0;
  const parts = { submissions, chain, signer, clock, logger, problems, metrics };
  const finality = { kind: "confirmations", blocks: 2 } as const;
  gauges = new SubmitterGauges(finality, { ...parts, lastBackupSeconds: () => lastBackup() });
});

describe("what a submitter looks at", () => {
  test("is the account's money, the nonces in flight and the age of the oldest waiting submission", async () => {
    world.senderWith(await world.lead());
    await world.queue("a", "b", "c");
    await world.clock.advance(3_999);
    await gauges.look();
    expect(value("submitter_balance_ether")).toBe(1);
    // Two fit into one chain transaction.
    expect(value("submitter_nonce_gap")).toBe(2);
    expect(value("submissions_oldest_pending_seconds")).toBe(4);
    expect(value("postgres_up")).toBe(1);
    expect(value("chain_endpoints_up")).toBe(value("chain_endpoints"));
    await world.heads(1);
    await gauges.look();
    expect(value("submitter_nonce_gap")).toBe(0);
  });

  test("is the age of a result that trustees have signed, and nobody pays for", async () => {
    await world.lead();
    await world.queue("a");
    expect(await world.states("a")).toEqual(["CERTIFIED"]);
    await world.clock.advance(3_999);
    await gauges.look();
    expect(value("submissions_oldest_pending_seconds")).toBe(4);
  });

  test("is never an old balance while no endpoint answers, nor 0 before the first look", async () => {
    expect(value("submitter_balance_ether")).toBeNaN();
    await gauges.look();
    expect(value("submitter_balance_ether")).toBe(1);
    world.chainFault = () => ({ fail: true });
    await gauges.look();
    expect(value("submitter_balance_ether")).toBeNaN();
    expect(value("chain_endpoints_up")).toBe(0);
    expect(world.metrics.value("submitter_watch_failures_total", { what: "chain" })).toBe(1);
  });

  test("is when the last backup was taken: unknown before the first look and while it can't be read, 0 when never", async () => {
    const name = "backup_last_success_timestamp_seconds";
    expect(value(name)).toBeNaN();
    await gauges.look();
    expect(value(name)).toBe(0);
    lastBackup = async () => 1_700_000_000;
    await gauges.look();
    expect(value(name)).toBe(1_700_000_000);
    lastBackup = forbidden;
    await gauges.look();
    expect(value(name)).toBeNaN();
    lastBackup = async () => 1_700_000_001;
    await gauges.look();
    expect(value(name)).toBe(1_700_000_001);
  });

  test("is the queue and PostgreSQL's health also where the role may not read when the last backup was", async () => {
    lastBackup = forbidden;
    world.senderWith(await world.lead());
    await world.queue("a");
    await gauges.look();
    expect(value("postgres_up")).toBe(1);
    expect(value("submitter_nonce_gap")).toBe(1);
    const failures = (what: string) =>
      world.metrics.value("submitter_watch_failures_total", { what });
    expect([failures("backup"), failures("postgres")]).toEqual([1, 0]);
  });

  test("says that PostgreSQL is away, and looks at the chain all the same", async () => {
    world.storeFault = gone;
    await gauges.look();
    expect(value("postgres_up")).toBe(0);
    expect(value("submitter_balance_ether")).toBe(1);
    world.storeFault = () => {};
    await gauges.look();
    expect(value("postgres_up")).toBe(1);
  });

  test("is whether the account can pay at all, before there is anything to send", async () => {
    await gauges.look();
    expect(world.problems.all).toEqual([]);
    world.chain.fund(world.sender.address, -ETHER);
    await gauges.look();
    expect(world.problems.all).toMatchObject([
      { name: "account", text: expect.stringContaining(`fund ${world.sender.address}`) },
    ]);
    world.chain.suggestFees = () => Promise.reject(new Error("no fee history"));
    await gauges.look();
    expect([value("chain_endpoints_up"), world.problems.all.length]).toEqual([1, 1]);
    world.chain.suggestFees = async () => ({ maxFeePerGasWei: 0n, maxPriorityFeePerGasWei: 0n });
    await gauges.look();
    expect(world.problems.all).toEqual([]);
  });

  test("is told once for each server that is away, by a process that stands by too", async () => {
    world.chainFault = () => ({ fail: true });
    world.storeFault = gone;
    await gauges.look();
    expect(world.problems.all.map(({ name }) => name).toSorted()).toEqual([
      "chain endpoint",
      "postgres",
    ]);
    world.chainFault = () => null;
    world.storeFault = () => {};
    await gauges.look();
    expect(world.problems.all).toEqual([]);
  });
});
