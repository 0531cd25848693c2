import { makeCharter, parseEpoch, unwrap } from "@quorate/core";
import { alone } from "../../lib/attack/alone.ts";

export const scenario = alone({
  name: "alone-threshold",
  summary:
    "a trustee writes into etcd that it is the only one and that one vote is enough, votes alone, and signs what came of it: nobody goes by that, and the contract takes nothing",
  short: true,
  without: [
    {
      rule: "the contract says which charter is in force, and no store",
      module: "engine/src/contract/trusted-charters.ts",
      text: "    if (epoch > look.epoch) return null;\n",
      instead: `
        const claimed = await this.#deps.store.readConfig({ ...options, known: this.#known });
        const next = claimed.signed.find(({ charter }) => charter.epoch === epoch);
        if (next) return next.charter.fingerprint;
        if (epoch > look.epoch) return null;
      `,
    },
    {
      rule: "trustees of the charter before have signed the next one",
      module: "engine/src/contract/trusted-charters.ts",
      text: "one.charter.fingerprint === held && checkSuccessor(current, one, domain, recover).ok",
      instead: "one.charter.fingerprint === held",
    },
  ],
  act: async (stage, intruder) => {
    const { target, cluster } = stage;
    const evil = await stage.join();
    await stage.round();
    const coup = unwrap(
      makeCharter({
        ...cluster.set,
        epoch: unwrap(parseEpoch(2)),
        previous: cluster.set.fingerprint,
        threshold: 1,
        trustees: [intruder.own.trustee],
        validUntilSeconds: Math.round(Date.now() / 1_000) + 86_400,
      }),
    );
    await intruder.install(intruder.signed(coup, 1));
    const own = { txId: target, value: "666", epoch: 2, charter: coup.fingerprint };
    await evil.peer.publish([stage.envelop(evil.key, stage.frame(evil.key, own))]);
    await intruder.pretend(intruder.votes(target, 666n, coup), "SUBMITTED", coup);
    const got = await intruder.collect({ [target]: 666n }, coup);
    stage.expect(!(await intruder.deliver(got)), "the contract took one trustee's word");
  },
});
