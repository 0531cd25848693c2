import { attack } from "../../lib/attack/attack.ts";
import { subscribeRpc } from "../../lib/attack/wire.ts";

const TOPICS = 20_000;
/** As many as a node takes in one RPC. */
const PER_RPC = 16;
/** Long names, so that keeping them shows: the 20,000 are 20 MB, and their entries some 10 more. */
const NAME_CHARS = 1_000;
const GROWTH_BYTES_MAX = 16 * 1_024 * 1_024;

export const scenario = attack({
  name: "topic-flood",
  summary:
    "a trustee subscribes to 20,000 topics, then to as many in one RPC, and publishes on others: only the cluster's topic exists, nothing is kept, nobody is banned",
  act: async (stage) => {
    await stage.round();
    const evil = await stage.join();
    const before = await stage.memory();
    const name = "x".repeat(NAME_CHARS);
    const topics = Array.from({ length: TOPICS }, (_, i) => `planted/${i}/${name}`);
    const rpcs: Uint8Array[] = [];
    for (let i = 0; i < TOPICS; i += PER_RPC) rpcs.push(subscribeRpc(topics.slice(i, i + PER_RPC)));
    const { sent } = await evil.peer.send(rpcs);
    stage.expect(sent === 4, `the subscriptions reached ${sent} nodes only`);
    await stage.allJudged(evil);
    await stage.memoryGrewAtMost(before, GROWTH_BYTES_MAX);
    const elsewhere = topics.slice(0, 100).map((topic) => ({
      ...stage.envelop(evil.key, new Uint8Array(40)),
      topic,
    }));
    await evil.peer.publish(elsewhere);
    await evil.peer.send([subscribeRpc(topics)]);
    await stage.round();
  },
});
