import { expect, test } from "vitest";
import { addressOf, hashOf } from "./address.ts";
import { tokenIn } from "./token.ts";

const TOKEN = `qrt_read_${"a-_9".repeat(10)}`;

test.each(["a:1", "a&id=b#c?d", "<b> %3A+ü", "#token=x"])(
  "the text %s survives the address",
  (text) => {
    const address = { view: "search", text, detail: { kind: "id", name: text } } as const;
    expect(addressOf(hashOf(address))).toEqual(address);
  },
);

test.each(["", "#", "#constructor", "#%E0?%=&&"])("the address %s is the overview", (hash) => {
  expect(addressOf(hash)).toEqual({ view: "overview" });
});

test("a token that is typed into the search does not reach the address", () => {
  expect(hashOf({ view: "search", text: `http://node/#token=${TOKEN}` })).not.toContain("qrt_");
});

test.each([TOKEN, ` ${TOKEN}\n`, `\u200b${TOKEN}\ufeff`, `http://node:7701/#token=${TOKEN}`])(
  "the pasted text %j has a token",
  (text) => expect(tokenIn(text)).toBe(TOKEN),
);

test.each(["", "qrt_read_ü", "http://node:7701/#votes"])("the pasted text %j has none", (text) => {
  expect(tokenIn(text)).toBeNull();
});
