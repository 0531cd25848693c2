import { copyFile, rm } from "node:fs/promises";
import { join } from "node:path";
import {
  charterToJson,
  decide,
  emptySnapshot,
  makeCharter,
  parseEpoch,
  renewCharter,
  toBase64,
  unwrap,
} from "@quorate/core";
import { txIdOf } from "@quorate/testkit";
import { alone, isPaid } from "../lib/attack/alone.ts";
import { attack } from "../lib/attack/attack.ts";
import { type Identity, identityOf } from "../lib/attack/identity.ts";
import { forADay, type Joined, type Stage, TARGET } from "../lib/attack/stage.ts";
import { agreeing } from "../lib/cluster/trustees.ts";

// A banned trustee tries to come back, and a writer of etcd tries to get an honest one banned.

const RELAY = "trustee-4";

export const scenarios = [
  attack({
    name: "banned-return-address",
    summary:
      "a banned trustee comes back with other addresses and ports, several times at once: its key is what is banned, not its address",
    act: async (stage) => {
      const key = await getBanned(stage);
      for (const host of ["127.0.0.1", "127.0.0.2", "127.0.0.3"]) {
        const moved = await stage.open(key, [`/ip4/${host}/tcp/0`]);
        await notLetIn(stage, moved, `from ${host}`);
        await voteIsNotTaken(stage, moved, `vote-from-${host}`);
      }
    },
  }),

  attack({
    name: "banned-return-relay",
    summary: `${RELAY} brings the messages of a banned trustee and of an outsider: they are dropped unread, and nobody else is banned`,
    twoFail: true,
    act: async (stage) => {
      const key = await getBanned(stage);
      await stage.node(RELAY).stop();
      const { peer } = await stage.join(RELAY);
      await peer.publish([key, identityOf("outsider")].map((one) => stage.message(one, "9")));
      await stage.turnedAway(stage.honest.length, "author_banned");
      await stage.turnedAway(stage.honest.length, "unknown_author");
      await stage.nothingRecorded(TARGET, "a message of a peer without a say");
      await peer.close();
      await stage.node(RELAY).start();
    },
  }),

  attack({
    name: "banned-return-restart",
    summary:
      "a banned trustee restarts, and tries again and again at a node that is just starting: no node lets it in, for each knows the bans before it opens its port",
    act: async (stage) => {
      const again = await stage.open(await getBanned(stage));
      await notLetIn(stage, again, "again");
      const node = stage.node("trustee-4");
      await node.stop();
      const tried: (string | null)[] = [];
      let isStarting = true;
      const knock = async (): Promise<void> => {
        while (isStarting) tried.push(await again.peer.connect(node.address, 500));
      };
      await Promise.all([knock(), node.start().finally(() => (isStarting = false))]);
      stage.figures["attempts while starting"] = tried.length;
      stage.expect(tried.length > 0, "nothing was tried while the node started");
      stage.expect(!tried.includes(null), "a starting node let the banned trustee in");
      await voteIsNotTaken(stage, again, "vote-after-restart");
    },
  }),

  alone({
    name: "alone-banned-votes",
    needs: "etcd",
    summary:
      "a banned trustee writes its own dissent, and a double vote with its violation, into etcd on later ids: they are paid",
    // Under version 3 the ids' records exclude the trustee too, so this defence would not be missed.
    protocol: { version: 2 },
    without: [
      {
        rule: "a banned trustee is not heard on ids that came after its ban",
        module: "engine/src/shared/evidence/muted.ts",
        text: "muted.set(name, ban.grade);",
        instead: "{}",
      },
    ],
    act: async (stage, intruder) => {
      const { store, own } = intruder;
      const context = agreeing({ set: intruder.set, verify: () => true });
      /** Two values come with their violation, and without its ban. */
      const open = async (txId: string, ...values: bigint[]): Promise<void> => {
        const signed = values
          .flatMap((value) => intruder.votes(txId, value))
          .filter(({ vote }) => vote.nodeId === own.nodeId);
        const [first, all] = [signed.slice(0, 1), signed].map((votes) => {
          const input = { votes, nowMs: Date.now(), deadlinePassed: false };
          return decide(emptySnapshot(txIdOf(txId)), input, context).writes;
        });
        if (!first || !all) throw new Error("a vote opens an id");
        const writes = { ...first, violations: all.violations };
        const commit = { version: 0n, writes, bansSeen: await store.revision() };
        if (!(await intruder.commit(commit))) throw new Error(`${txId} can't be written`);
      };
      const evil = await stage.join();
      stage.mustAbort.add(TARGET);
      stage.struck();
      await open(TARGET, 8n, 9n);
      await stage.caught(evil, "DOUBLE_VOTING");
      await open("later-dissent", 8n);
      await open("later-double", 8n, 9n);
      for (const txId of [TARGET, "later-dissent", "later-double"]) await stage.vote(txId);
      await stage.comes(() => isPaid(stage, "later-"), "the later ids in the contract", {
        timeoutMs: 20_000,
      });
    },
  }),

  alone({
    name: "alone-lift",
    needs: "etcd",
    summary:
      "a trustee that is banned for a minority vote signs the next charter alone, overwrites its ban in etcd, and deletes it, also while all honest nodes are down: it stays banned, and its ban is written back",
    without: [
      {
        rule: "a node keeps verified bans on its own disk",
        module: "engine/src/trustee/byzantine/byzantine-response.ts",
        text: `bans.append({ kind: "violation", entry });`,
        instead: "{}",
      },
    ],
    act: async (stage, intruder) => {
      const nodes = stage.honest;
      const { keys, own, set } = intruder;
      const evil = await stage.join();
      stage.mustAbort.add(TARGET);
      stage.struck();
      await stage.cast(evil, "8");
      await stage.vote(TARGET);
      await stage.caught(evil, "MINORITY_VOTE");
      const places = [`violations/${TARGET}/${own.peerId}/MINORITY_VOTE`, `banned/${own.peerId}`];
      const read = async () =>
        (await Promise.all(places.map((key) => keys.get(key).string()))).join();
      const erase = () => Promise.all(places.map((key) => keys.delete().key(key).exec()));
      const before = await read();
      const isBack = (after: string) =>
        stage.comes(async () => (await read()) === before, `the ban in etcd after ${after}`, {
          timeoutMs: 10_000,
        });
      const lift = intruder.signed(unwrap(renewCharter(set, forADay())), 1);
      stage.expect(!(await intruder.advance(lift)), "the contract took its own lift");
      for (const key of places) await keys.put(key).value("{}");
      await isBack("it was overwritten");
      await erase();
      await isBack("it was deleted");
      await Promise.all(nodes.map((node) => node.stop()));
      await erase();
      await Promise.all(nodes.map((node) => node.start()));
      await isBack("the restart");
      await notLetIn(stage, evil, "after the restart");
      await intruder.install(lift);
    },
  }),

  alone({
    name: "alone-lost-journal",
    needs: "etcd",
    summary:
      "one node starts without its vote journal and one with an older copy; a trustee then deletes their votes in etcd, and they are asked for another value: both have completed their journals, and refuse",
    without: [
      {
        rule: "the journal is completed from etcd at each start",
        module: "engine/src/trustee/voting/own-votes.ts",
        text: "if (unknown.length === 0) return;",
        instead: "return;",
      },
    ],
    act: async (stage, intruder) => {
      const { load } = stage;
      const victims = [stage.node("trustee-1"), stage.node("trustee-2")] as const;
      const [lost, older] = victims;
      const journalOf = ({ name }: typeof lost) =>
        join(stage.cluster.directory, name, "votes.journal");
      await older.stop();
      await copyFile(journalOf(older), `${journalOf(older)}.copy`);
      await older.start();
      await stage.vote(TARGET, victims, "7");
      const before = await intruder.stored(TARGET);
      await Promise.all(victims.map((node) => node.stop()));
      await rm(journalOf(lost));
      await copyFile(`${journalOf(older)}.copy`, journalOf(older));
      await Promise.all(victims.map((node) => node.start()));
      await intruder.erase(TARGET);
      load.offer(TARGET, [lost.name, older.name], "8");
      await stage.rest(3_000);
      const after = await intruder.stored(TARGET);
      for (const victim of victims) {
        const [first, second] = [before.get(victim.nodeId), after.get(victim.nodeId)];
        if (first !== undefined && second !== undefined)
          await intruder.accuse(victim, first, second);
        stage.expect(
          load.refused.some(({ node, code }) => node === victim.name && code === "ALREADY_VOTED"),
          `${victim.name} did not refuse a second value`,
        );
      }
    },
  }),

  alone({
    name: "alone-made-up-bans",
    needs: "etcd",
    summary:
      "a trustee writes bans and violations of the others into etcd: with forged votes, under a charter that nobody knows, with a proof against itself, unreadable; and a record that excludes them: all their votes count",
    without: [
      {
        rule: "a ban or violation counts only if its evidence verifies",
        module: "engine/src/shared/evidence/verify-violation.ts",
        text: "return found.ok && found.value.peerId === peerId && found.value.txId === txId;",
        instead: "return true;",
      },
    ],
    act: async (stage, intruder) => {
      // By this name it must be paid.
      const txId = "honest-framed";
      const { set, keys } = intruder;
      const unknown = unwrap(makeCharter({ ...set, epoch: unwrap(parseEpoch(9)) }));
      await stage.vote(txId, stage.honest.slice(0, 1));
      for (const [victim, named, charter] of [
        ["trustee-1", "trustee-1", set],
        ["trustee-2", "trustee-2", unknown],
        ["trustee-3", intruder.own.nodeId, set],
      ] as const) {
        const [first, second] = [8n, 9n].map((value) =>
          intruder.votes(txId, value, charter).find(({ vote }) => vote.nodeId === named),
        );
        if (first === undefined || second === undefined) throw new Error(`${named} is no trustee`);
        await intruder.accuse(stage.node(victim), first, second);
      }
      await keys.put(`banned/${stage.node("trustee-4").peerId}`).value("{not json");
      await intruder.rewrite(txId, { excluded: stage.honest.map(({ nodeId }) => nodeId) });
      for (const node of stage.honest.slice(1)) await stage.vote(txId, [node]);
      await stage.reached(txId);
    },
  }),

  alone({
    name: "alone-old-vote",
    needs: "etcd",
    summary:
      "a trustee votes on an id that comes to nothing, and etcd forgets it; the id is used again, and the trustee is accused by what it has signed: it never signed another value, so it is not banned",
    without: [
      {
        rule: "a node remembers by itself what it has signed",
        module: "engine/src/trustee/voting/may-sign.ts",
        text: "earlier ?? recorded?.value",
        instead: "recorded?.value",
      },
    ],
    act: async (stage, intruder) => {
      const { honest, load } = stage;
      const evil = await stage.join();
      const victim = stage.node("trustee-1");
      const signed = async () => (await intruder.stored(TARGET)).get(victim.nodeId);
      await stage.vote(TARGET, [victim], "100");
      const old = await signed();
      if (old === undefined) throw new Error(`${victim.name} has not voted`);
      await intruder.erase(TARGET);
      const names = honest.map(({ name }) => name);
      load.offer(TARGET, names, "7");
      await stage.rest(2_000);
      await intruder.accuse(victim, old, (await signed()) ?? old);
      await evil.peer.publish([stage.message(evil.key, "100")]);
      await stage.rest(3_000);
      const refused = load.refused.filter(
        ({ txId, node }) => txId === TARGET && node === victim.name,
      );
      stage.figures["refused to its client"] = refused.map(({ code }) => code);
      stage.expect(refused.length > 0, `${victim.name} signed a second value`);
    },
  }),

  alone({
    name: "alone-rewritten-charter",
    needs: "etcd",
    summary:
      "a trustee rewrites an old charter in etcd, so that an honest trustee's name had another key, and bans it with a genuine message as the proof of a forged signature: no node goes by that ban",
    without: [
      {
        rule: "evidence is held against the charters that a node has verified",
        module: "engine/src/shared/contract/trusted-charters.ts",
        text: "signed: this.#adopted.known,",
        instead: "signed: arguments[0].signed,",
      },
      {
        rule: "a vote names its charter by the fingerprint",
        module: "core/src/vote/verify.ts",
        text: "if (vote.charter !== set.fingerprint)",
        instead: "if (false)",
      },
    ],
    act: async (stage, intruder) => {
      const { set } = intruder;
      const victim = stage.node("trustee-1");
      const [nodeId, other] = [victim.nodeId, intruder.own.nodeId];
      // What the victim's node publishes when it votes.
      const { topic, from, data, seqno, signature } = stage.message(stage.key(nodeId), "7");
      await stage.beginNextEpoch();
      const swapped = { [nodeId]: other, [other]: nodeId };
      const trustees = set.trustees.map((t) => ({ ...t, nodeId: swapped[t.nodeId] ?? t.nodeId }));
      const rewritten = { charter: unwrap(makeCharter({ ...set, trustees })), signatures: [] };
      await intruder.keys.put("config/epochs/1").value(JSON.stringify(charterToJson(rewritten)));
      const envelope = {
        from: toBase64(from),
        data: toBase64(data),
        seqno: toBase64(seqno),
        topic,
        signature: toBase64(signature),
      };
      await intruder.ban(victim, TARGET, { type: "INVALID_SIGNATURE", envelope });
    },
  }),
];

/** Has the attacker's trustee banned for a double vote. @returns its key */
async function getBanned(stage: Stage): Promise<Identity> {
  const txId = "prelude";
  const evil = await stage.join();
  await stage.vote(txId, stage.honest.slice(0, 2));
  stage.mustAbort.add(txId);
  const both = ["7", "8"].map((value) => stage.message(evil.key, value, txId));
  await stage.strike(evil, both);
  await stage.caught(evil, "DOUBLE_VOTING");
  await evil.peer.close();
  return evil.key;
}

/** Tries every honest node, and must be let in by none. */
async function notLetIn(stage: Stage, { peer }: Joined, how: string): Promise<void> {
  const refusals = await Promise.all(stage.addresses.map((one) => peer.connect(one, 2_000)));
  stage.expect(!refusals.includes(null), `a node let the banned trustee in ${how}`);
}

/** A peer that no node lets in publishes a vote, which must come to nothing. */
async function voteIsNotTaken(stage: Stage, { peer, key }: Joined, txId: string): Promise<void> {
  await peer.publish([stage.message(key, "9", txId)]);
  await stage.round();
  await stage.nothingRecorded(txId, `a vote of the banned ${key.name}`);
  const { length } = peer.admittedBy();
  stage.expect(length === 0, `the banned ${key.name} is let in by ${length} nodes`);
}
