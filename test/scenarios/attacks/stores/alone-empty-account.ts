import { join } from "node:path";
import { run } from "@quorate/cli";
import { alone, isPaid } from "../../lib/attack/alone.ts";
import { jsonRpc } from "../../lib/json-rpc.ts";

const FUNDS = "0x3635c9adc5dea00000";

export const scenario = alone({
  name: "alone-empty-account",
  summary:
    "who has the submitter's key keeps its account empty: a trustee fetches what the others have signed and delivers it from its own account, and everybody sees that it is paid",
  without: [
    {
      rule: "what trustees have signed is anybody's to deliver",
      module: "submitter/src/api.ts",
      text: "await submissions.certificateOf(txId, within())",
      instead: "null",
    },
  ],
  act: async (stage) => {
    const { target, cluster } = stage;
    const { rpcUrl, senderAddress } = cluster.places;
    const balance = (wei: string) => jsonRpc(rpcUrl, "anvil_setBalance", [senderAddress, wei]);
    await balance("0x0");
    await stage.vote(target);
    const file = join(cluster.directory, "certificate.json");
    const quorate = async (...words: readonly string[]): Promise<boolean> => {
      const said: string[] = [];
      const plain = (text: string): string => text;
      const style = { bold: plain, dim: plain, good: plain, bad: plain, warn: plain };
      const note = (text: string): void => void said.push(text);
      const confirm = async (): Promise<boolean> => true;
      const code = await run(words, { data: note, note, confirm, style, dataStyle: style });
      stage.figures[`quorate ${words[0]}`] = said.at(-1);
      return code === 0;
    };
    const token = join(cluster.directory, "trustee-1", "submitter.token");
    const submitter = ["--submitter", cluster.submitter.url, "--token-file", token];
    await stage.comes(
      () => quorate("certificate", target, ...submitter, "--out", file),
      "the trustees' signatures",
    );
    const config = stage.node("trustee-1").configFile;
    stage.expect(!(await isPaid(stage, target)), "the submitter paid without money");
    stage.expect(await quorate("deliver", file, "--config", config), "nothing was delivered");
    await stage.reached(target, "confirmed");
    await balance(FUNDS);
  },
});
