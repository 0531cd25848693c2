import { connect } from "node:net";
import { freePort } from "@quorate/dev/servers";
import { memoryLogger, tcpStandIn, Watched } from "@quorate/testkit";
import { Etcd3 } from "etcd3";
import { afterAll, afterEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { castFirstVote, newCluster, storeAt, useEtcd } from "../testing/use-etcd.ts";

const [real, other] = await Promise.all([useEtcd(3), useEtcd(1)]);
const [first = "", second = "", third = ""] = real.endpoints;
const [strayUrl = ""] = other.endpoints;
const stray = new Etcd3({ hosts: strayUrl });
afterAll(() => stray.close());

const offline = async () => `http://127.0.0.1:${await freePort()}`;
const REFUSED = { retryable: true, message: expect.stringContaining("etcd is not used") };

/** An address whose server can be exchanged, like a member's or a load balancer's. */
async function address(target: string, ...inTurn: string[]) {
  const state = { target, connections: 0 };
  const server = await tcpStandIn(target, (client) => {
    const targets = [state.target, ...inTurn];
    const next = targets[state.connections++ % targets.length] ?? "";
    const far = connect(Number(new URL(next).port), "127.0.0.1").on("error", () => {});
    client.on("close", () => far.destroy());
    client
      .pipe(far)
      .on("close", () => client.destroy())
      .pipe(client);
  });
  onTestFinished(() => server.close());
  const leadTo = (next: string) => {
    state.target = next;
    server.breakAll();
  };
  return { url: server.url, leadTo };
}

/** A Quorate cluster in the real etcd, and a store of it that has these hosts. */
async function open(hosts: readonly string[], options = {}) {
  const world = await newCluster(real.endpoints);
  const { clusterId } = world.fixture.charter;
  const store = storeAt(hosts, clusterId, { dialTimeoutMs: 1_000, ...options });
  onTestFinished(() => store.stop());
  const { signed: known } = await world.store.readConfig();
  const cast = (name: string) => castFirstVote(store, world.fixture, name, world.epochVersion);
  const faults = async () =>
    (await store.memberFaults()).map((one) => `${one.diagnosis} ${one.stopsWork}: ${one.text}`);
  return { ...world, clusterId, direct: world.store, store, known, cast, faults };
}

describe("a stray cluster", () => {
  afterEach(async () => {
    const { header } = await stray.get("any").exec();
    expect(header.revision, "the stray was written to").toBe("1");
    expect((await stray.leaseClient.leaseLeases()).leases).toEqual([]);
  });

  test("is named and passed over when it is the first host", async () => {
    const { store, direct, known, cast, faults } = await open([strayUrl, second, third]);
    await store.start();
    await store.restoreCharters(known);
    await cast("tx");
    expect(await direct.countTransactions()).toBe(1);
    expect(await store.usableHosts()).toEqual([second, third]);
    expect((await faults())[0]).toMatch(`etcd-stray false: ${new URL(strayUrl).host} is not used`);
  });

  test("is not used when only it answers, and work begins when a real member does", async () => {
    const member = await address(await offline());
    const hosts = [strayUrl, member.url, await offline()];
    const { store, fixture, cast, faults } = await open(hosts, { storedSize: 3 });
    await expect(store.start()).rejects.toMatchObject(REFUSED);
    await expect(store.initCluster(fixture.charter)).rejects.toMatchObject(REFUSED);
    expect((await faults())[0]).toMatch(
      /^etcd-stray true: .* has one member, while etcd.hosts names 3/,
    );
    member.leadTo(second);
    await expect.poll(() => cast("tx")).toBeDefined();
  });

  test("gets no charters from a process that knows them, even as the only host", async () => {
    const only = await address(strayUrl);
    const { store, known } = await open([only.url]);
    await store.start();
    await expect(store.restoreCharters(known)).rejects.toMatchObject(REFUSED);
    only.leadTo(first);
    await expect.poll(async () => (await store.readConfig({ known })).signed).toHaveLength(1);
  });

  test("that takes the place of the host in use gets no write, and the watch misses nothing", async () => {
    const only = await address(first);
    const { store, direct, fixture, cast } = await open([only.url]);
    const watched = new Watched(store, await store.revision());
    await cast("tx-1");
    only.leadTo(strayUrl);
    // An empty etcd would accept this write. The first attempt may still meet the old connection.
    const write = () => store.initCluster(fixture.charter);
    await expect.poll(() => write().catch((error) => error)).toMatchObject(REFUSED);
    await castFirstVote(direct, fixture, "tx-2");
    only.leadTo(second);
    await expect.poll(() => cast("tx-3")).toBeDefined();
    const seen = () => watched.changes.flatMap((c) => (c.kind === "vote" ? [c.txId] : []));
    await expect.poll(seen).toEqual(["tx-1", "tx-2", "tx-3"]);
    await watched.stop();
  });
});

describe("a cluster that is much smaller than its list of hosts", async () => {
  const small = await useEtcd(1);
  const [only = ""] = small.endpoints;

  test("is used with a warning, and its size is stored for the next start", async () => {
    const hosts = [await offline(), only, await offline()];
    const { fixture } = await newCluster(hosts);
    const stored: number[] = [];
    const storeSize = async (members: number) => void stored.push(members);
    for (const storedSize of [null, 1]) {
      const logger = memoryLogger();
      const store = storeAt(hosts, fixture.charter.clusterId, { storedSize, storeSize }, logger);
      onTestFinished(() => store.stop());
      await store.start();
      expect(JSON.stringify(logger.records)).toContain("far fewer members");
      expect((await store.memberFaults())[0]).toEqual({
        diagnosis: "etcd-outdated-hosts",
        text: "etcd has one member, while etcd.hosts names 3",
        stopsWork: false,
      });
      expect(stored).toEqual([1]);
    }
  });

  test("is reported to a command at the level that commands show", async () => {
    const hosts = [await offline(), only, await offline()];
    const { fixture } = await newCluster(hosts);
    const logger = memoryLogger();
    const store = storeAt(hosts, fixture.charter.clusterId, {}, logger);
    onTestFinished(() => store.stop());
    await store.start();
    const errors = logger.records.filter(({ level }) => level === "error");
    expect(JSON.stringify(errors)).toContain("far fewer members");
  });

  test("is left at the next poll once a member of a larger cluster with the data answers", async () => {
    const member = await address(await offline());
    const stored: number[] = [];
    const storeSize = async (members: number) => void stored.push(members);
    const { store, direct, fixture, cast, faults } = await open(
      [only, member.url, await offline()],
      { storeSize },
    );
    await store.initCluster(fixture.charter);
    await faults();
    member.leadTo(second);
    await expect.poll(async () => (await faults())[0]).toMatch(/^etcd-stray false: .* one member/);
    await cast("tx");
    expect(await direct.countTransactions()).toBe(1);
    expect(stored).toEqual([1, 3]);
  });
});

describe("the member list", () => {
  test("has no fault when the settings name every member, under whatever address", async () => {
    const { faults } = await open([(await address(first)).url, second, third]);
    expect(await faults()).toEqual([]);
  });

  test("has no fault behind a load balancer", async () => {
    const { faults } = await open([(await address(first, second, third)).url]);
    expect(await faults()).toEqual([]);
  });

  test("need not be matched by the settings for a learner", async () => {
    const { raw, faults } = await open(real.endpoints);
    // etcd refuses a new member until all members have been connected for five seconds.
    const learner = { peerURLs: [await offline()], isLearner: true };
    const { member } = await vi.waitFor(() => raw.cluster.memberAdd(learner), 20_000);
    onTestFinished(async () => void (await raw.cluster.memberRemove({ ID: member.ID })));
    expect(await faults()).toEqual([]);
  });

  test("decides which members are measured and defragmented, and names the unlisted ones", async () => {
    const { store, raw, faults } = await open([(await address(first)).url]);
    const [fault] = await faults();
    expect(fault).toMatch(/^etcd-unlisted false: etcd.hosts lacks members /);
    expect(fault?.match(/etcd-\d/g)?.sort()).toEqual(["etcd-2", "etcd-3"]);
    const large = 3_000_000;
    for (let i = 0; i < 4; i++) await raw.put("filler").value(Buffer.alloc(1_000_000));
    await raw.delete().key("filler");
    await store.compact(await store.revision());
    const listed = new Etcd3({ hosts: first });
    onTestFinished(() => listed.close());
    await listed.maintenance.defragment();
    expect((await store.storage()).dbSizeBytes).toBeGreaterThan(large);
    // The other members compact in the background.
    const sizeAfter = () =>
      store.defragment().then(async () => (await store.storage()).dbSizeBytes);
    await expect.poll(sizeAfter).toBeLessThan(large / 3);
  });

  test("names a full member", async () => {
    const { store, raw, faults } = await open(real.endpoints);
    const { members } = await raw.cluster.memberList({});
    const memberID = members.find(({ name }) => name === "etcd-2")?.ID ?? "";
    await raw.maintenance.alarm({ action: "Activate", memberID, alarm: "Nospace" });
    expect(await faults()).toEqual(["etcd-full true: member etcd-2 is full (NOSPACE)"]);
    await store.disarm();
    expect(await faults()).toEqual([]);
  });

  test("names an offline member, and tells a lost quorum from a lost network", async () => {
    const { faults } = await open(real.endpoints, { requestTimeoutMs: 1_500 });
    await real.members[2]?.kill();
    const named = /^etcd-unreachable false: member etcd-3 at \S+ does not answer/;
    await expect.poll(faults).toEqual([expect.stringMatching(named)]);
    await real.members[1]?.kill();
    expect(await faults()).toEqual([
      expect.stringMatching(/^etcd-no-quorum true: .*has no quorum/),
    ]);
    await real.members[0]?.kill();
    expect(await faults()).toEqual([expect.stringMatching(/^etcd-unreachable true: no endpoint/)]);
  });
});
