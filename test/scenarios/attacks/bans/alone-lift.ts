import { renewCharter, unwrap } from "@quorate/core";
import { alone } from "../../lib/attack/alone.ts";

export const scenario = alone({
  name: "alone-lift",
  summary:
    "a trustee that is banned for a minority vote signs the next charter alone, overwrites its ban in etcd, and deletes it, also while all honest nodes are down: it stays banned, and its ban is written back",
  without: [
    {
      rule: "a node keeps verified bans on its own disk",
      module: "engine/src/byzantine/byzantine-response.ts",
      text: `bans.append({ kind: "violation", entry });`,
      instead: "{}",
    },
  ],
  act: async (stage, intruder) => {
    const { target, honest, cluster } = stage;
    const evil = await stage.join();
    stage.mustAbort.add(target);
    await stage.strike(evil, [stage.message(evil.key, "8")]);
    await stage.recorded(target, evil.key.name);
    await stage.vote(target);
    await stage.caught(evil, "MINORITY_VOTE");
    const { keys, own } = intruder;
    const places = [`violations/${target}/${own.peerId}/MINORITY_VOTE`, `banned/${own.peerId}`];
    const read = async () =>
      (await Promise.all(places.map((key) => keys.get(key).string()))).join();
    const erase = async () => {
      for (const key of places) await keys.delete().key(key);
    };
    const before = await read();
    const isBack = (after: string) =>
      stage.comes(async () => (await read()) === before, `the ban in etcd after ${after}`, {
        timeoutMs: 10_000,
      });
    const validUntilSeconds = Math.round(Date.now() / 1_000) + 86_400;
    const lift = intruder.signed(unwrap(renewCharter(cluster.set, { validUntilSeconds })), 1);
    stage.expect(!(await intruder.advance(cluster.set, lift)), "the contract took its own lift");
    for (const key of places) await keys.put(key).value("{}");
    await isBack("it was overwritten");
    await erase();
    await isBack("it was deleted");
    await Promise.all(honest.map((node) => node.stop()));
    await erase();
    await Promise.all(honest.map((node) => node.start()));
    await isBack("the restart");
    await stage.notLetIn(evil.peer, "after the restart");
    await intruder.install(lift);
  },
});
