import { changeThreshold, charterToJson, quorumOf, renewCharter, unwrap } from "@quorate/core";
import { approveCharter } from "@quorate/localcluster";
import { alone } from "../../lib/attack/alone.ts";

export const scenario = alone({
  name: "alone-charters",
  summary:
    "a charter that one trustee too few has signed, and a complete one that is held back until its rival is in force: the contract takes neither, and etcd can put neither in force",
  short: true,
  without: [
    {
      rule: "the contract says which charter is in force, and no store",
      module: "engine/src/contract/trusted-charters.ts",
      text: "    if (epoch > look.epoch) return null;\n",
      instead: `
        const { store, chain, recover } = this.#deps;
        const claimed = (await store.readConfig({ ...options, known: this.#known })).signed;
        const before = this.#known.find(({ charter }) => charter.epoch === epoch - 1);
        const next = claimed.find(({ charter }) => charter.epoch === epoch);
        if (before && next && checkSuccessor(before.charter, next, chain.domain, recover).ok)
          return next.charter.fingerprint;
        if (epoch > look.epoch) return null;
      `,
    },
  ],
  act: async (stage, intruder) => {
    const { set } = stage.cluster;
    const terms = { validUntilSeconds: Math.round(Date.now() / 1_000) + 86_400 };
    const low = unwrap(changeThreshold(set, { ...terms, threshold: 1 }));
    const short = intruder.signed(low, quorumOf(set) - 1);
    stage.expect(!(await intruder.advance(set, short)), "the contract took a charter of q-1");
    await intruder.install(short);
    await stage.round();
    const next = unwrap(renewCharter(set, terms));
    await approveCharter(stage.cluster, next);
    stage.epoch = next.epoch;
    stage.charter = next.fingerprint;
    const withheld = intruder.signed(low, quorumOf(set));
    stage.expect(!(await intruder.advance(set, withheld)), "the contract took a second charter 2");
    await intruder.keys.put("config/epochs/2").value(JSON.stringify(charterToJson(withheld)));
    await stage.rest(6_000);
  },
});
