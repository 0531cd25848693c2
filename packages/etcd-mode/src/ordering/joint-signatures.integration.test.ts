import { batchIdOf, utf8 } from "@quorate/core";
import { MemoryLinks, memoryLogger, SimClock, TallyFixture, testClusterId } from "@quorate/testkit";
import { expect, onTestFinished, test } from "vitest";
import { storeAt, useEtcd } from "../etcd-store/testing/use-etcd.ts";
import { JointSignatures } from "./joint-signatures.ts";

const { endpoints } = await useEtcd();
const SIGNATURE = `0x${"11".repeat(64)}1b`;
let clusters = 0;

/** Nodes with their own clients of a real etcd, and links and a clock in memory. */
async function cluster(size: number) {
  const clock = new SimClock();
  const clusterId = testClusterId(`cluster-${clusters++}`);
  const set = new TallyFixture(clusterId, size).charter;
  const peers = set.trustees.map(({ peerId }) => peerId);
  const view = { presence: new Set(peers), bans: new Set() };
  const links = new MemoryLinks(clock);
  const open = () => {
    const store = storeAt(endpoints, clusterId);
    onTestFinished(() => store.stop());
    return store;
  };
  const nodes = set.trustees.map((trustee) => {
    const link = links.linkOf(trustee.peerId);
    const basics = { clock, logger: memoryLogger(), config: () => ({ set }), view };
    const store = open();
    const joint = new JointSignatures(trustee.nodeId, { ...basics, link, store, replies: store });
    link.setPeers(peers);
    return { ...trustee, link, joint };
  });
  const submitter = open();
  await submitter.initCluster(set);
  const batch = { kind: "results", charter: set.fingerprint, items: [{ txId: "a", value: 7n }] };
  const batchId = batchIdOf(batch, clusterId);
  const changes = [];
  const follow = (seen): void => {
    changes.push(...seen.changes);
    for (const { joint } of nodes) joint.onChanges(seen);
  };
  void submitter.watch(await submitter.revision(), follow, {});
  /** Resolves once the nodes have seen the submitter's request. */
  const seen = async (asking) => {
    await asking;
    await expect.poll(() => changes.pop()).toBeDefined();
  };
  await seen(submitter.ask(batch));
  await seen(submitter.request("a checkpoint"));
  const start = await submitter.revision();
  return {
    clock,
    links,
    nodes,
    view,
    submitter,
    batchId,
    changes,
    seen,
    sign: (some = nodes) =>
      Promise.all(
        some.map(({ joint, evmAddress }) => joint.answer(batchId, evmAddress, SIGNATURE)),
      ),
    revisions: async () => Number((await submitter.revision()) - start),
    signers: async () => [...(await submitter.asked())[0].signatures.keys()],
  };
}

test.each([
  [19, 38],
  [20, 2],
  [100, 2],
])("%i trustees sign a batch and a checkpoint in %i revisions", async (size, count) => {
  const { clock, nodes, sign, signers, revisions, changes } = await cluster(size);
  await Promise.all([sign(), clock.advance(200)]);
  const replying = nodes.map(({ joint, nodeId }) => joint.reply(nodeId, `by ${nodeId}`));
  await Promise.all([...replying, clock.advance(200)]);
  expect(await revisions()).toBe(count);
  expect(new Set(await signers())).toEqual(new Set(nodes.map(({ evmAddress }) => evmAddress)));
  const replies = () => new Set(changes.filter(({ kind }) => kind === "ledger"));
  await expect
    .poll(replies)
    .toEqual(
      new Set(nodes.map(({ nodeId }) => ({ kind: "ledger", nodeId, text: `by ${nodeId}` }))),
    );
});

test("a silent owner delays a signature by 2 s, and is then bypassed for a minute", async () => {
  const { clock, links, nodes, seen, submitter, revisions } = await cluster(20);
  let sent = 0;
  links.isLost = () => ++sent > 0;
  const { joint, nodeId } = nodes.at(-1);
  const replying = joint.reply(nodeId, "first");
  await clock.advance(1_999);
  expect(await revisions()).toBe(0);
  await seen(Promise.all([replying, clock.advance(1)]));
  await seen(submitter.request("the next checkpoint"));
  await joint.reply(nodeId, "second");
  expect(sent).toBe(1);
  await clock.advance(60_000);
  await Promise.all([joint.reply(nodeId, "third"), clock.advance(2_000)]);
  expect(sent).toBe(2);
});

test("another signature under its name does not end a node's wait", async () => {
  const { clock, links, nodes, sign, submitter, batchId, changes } = await cluster(20);
  links.isLost = () => true;
  const last = nodes.at(-1);
  const signing = sign([last]);
  await submitter.answer(batchId, last.evmAddress, SIGNATURE.replaceAll("11", "22"));
  await expect.poll(() => changes).toHaveLength(1);
  await Promise.all([signing, clock.advance(2_000)]);
  expect((await submitter.asked())[0].signatures.get(last.evmAddress)).toBe(SIGNATURE);
});

test("a withdrawn batch ends the wait, and gets no signature", async () => {
  const { clock, sign, submitter, batchId, revisions } = await cluster(20);
  await Promise.all([sign(), submitter.withdraw([batchId])]);
  await clock.advance(200);
  expect(await revisions()).toBe(1);
});

test("a signature on a batch that is withdrawn already waits for no owner", async () => {
  const { sign, submitter, batchId, seen, revisions } = await cluster(20);
  await seen(submitter.withdraw([batchId]));
  await sign();
  expect(await revisions()).toBe(1);
});

test.each([
  [19, 0],
  [20, 1],
])("a flood at one of %i nodes causes %i revisions", async (size, count) => {
  const { clock, nodes, batchId, revisions } = await cluster(size);
  const [owner, flooder] = nodes;
  const answer = { batchId, signature: SIGNATURE };
  const messages = [
    { answer, reply: null },
    { answer: null, reply: "again" },
  ];
  for (let round = 0; round < 10; round++) {
    for (const message of messages) flooder.link.send(owner.peerId, utf8(JSON.stringify(message)));
    await clock.advance(200);
    await revisions();
  }
  await expect.poll(revisions).toBe(count);
});

test("an owner that sees a request late still writes the reply", async () => {
  const { clock, nodes, seen, submitter, changes } = await cluster(20);
  const [owner, sender] = nodes;
  for (const reply of ["first", "second"])
    sender.link.send(owner.peerId, utf8(JSON.stringify({ answer: null, reply })));
  await clock.advance(500);
  await expect.poll(() => changes.pop()?.text).toBe("first");
  await seen(submitter.request("the next checkpoint"));
  await clock.advance(200);
  await expect.poll(() => changes.pop()?.text).toBe("second");
});

test("an owner writes nothing that is malformed, too long, or from a banned or absent trustee", async () => {
  const { clock, nodes, view, changes, batchId } = await cluster(20);
  const [owner, banned, honest, absent, malformed, wordy] = nodes;
  const send = ({ link }, message) => link.send(owner.peerId, utf8(JSON.stringify(message)));
  view.bans.add(banned.peerId);
  view.presence.delete(absent.peerId);
  send(absent, { answer: null, reply: "absent" });
  send(banned, { answer: null, reply: "banned" });
  send(malformed, { answer: { batchId, signature: "0x11" }, reply: null });
  send(wordy, { answer: null, reply: "x".repeat(2_001) });
  send(honest, { answer: null, reply: "taken" });
  await clock.advance(200);
  await expect
    .poll(() => changes)
    .toEqual([{ kind: "ledger", nodeId: honest.nodeId, text: "taken" }]);
});
