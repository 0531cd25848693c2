import { alone } from "../../lib/attack/alone.ts";

export const scenario = alone({
  name: "alone-value",
  summary:
    "a trustee writes another value into etcd's record of what was paid: every node says what the contract holds",
  without: [
    {
      rule: "a confirmed value is the contract's",
      module: "node/src/http/views.ts",
      text: "standing.value ?? (isAborted ? null : (claim ?? record?.value ?? null))",
      instead: "record?.value ?? null",
    },
  ],
  act: async (stage, { keys }) => {
    const { target } = stage;
    await stage.vote(target);
    await stage.reached(target, "confirmed");
    const key = `transactions/${target}`;
    const record: unknown = JSON.parse((await keys.get(key).string()) ?? "{}");
    await keys.put(key).value(JSON.stringify(Object.assign({}, record, { value: "666" })));
    await stage.rest(2_000);
  },
});
