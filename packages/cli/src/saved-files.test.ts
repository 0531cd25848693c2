import { execFileSync, spawn } from "node:child_process";
import { FORMATS } from "@quorate/core";
import { readFileSync, truncateSync, writeFileSync } from "node:fs";
import { loadKeyFile } from "@quorate/evm";
import { loadCertificate, parseSavedJson, readText } from "@quorate/platform/files";
import { readTokensFile } from "@quorate/platform/http/api-tokens";
import {
  describeProblems,
  loadSettings,
  nodeSchema,
  readSeed,
  submitterSchema,
} from "@quorate/platform/settings";
import { JSON_SAVINGS, TEXT_SAVINGS } from "@quorate/testkit";
import { beforeAll, describe, expect, test } from "vitest";
import { readCard } from "./cluster/access/card-file.ts";
import { accessTo } from "./shell/clients.ts";
// Commands load on demand. These load here, so that no hook spends its time limit on that.
import "./cluster/cluster.ts";
import "./cluster/trustee/trustee.ts";
import { must } from "./shell/failure.ts";
import { readCharterFile } from "./shell/signed-files.ts";
import { done, failure, quorate, useScratch } from "./testing/fixtures.ts";

const at = useScratch();

beforeAll(async () => {
  await done("trustee", "create", "ada", "--out", at("ada"));
  await done("cluster", "create", "--trustees", "1", "--out", at("c"));
  const certificate = {
    format: "quorate-certificate/1",
    kind: "results",
    charter: `0x${"ab".repeat(32)}`,
    // An id that looks like hexadecimal digits keeps its case.
    items: [[`0x${"aB".repeat(32)}`, "7"]],
    signatures: [`0x${"cd".repeat(64)}1b`],
  };
  writeFileSync(at("certificate.json"), JSON.stringify(certificate, null, 2));
});

const settingsBy = (schema) => (file) => {
  const loaded = loadSettings({ schema, file, env: {} });
  if (loaded.ok) return loaded.value;
  throw new Error(describeProblems(loaded.error));
};

/** Each kind of file, its reader, and the name in its mark. */
const KINDS = [
  ["c/trustee-1/node.json", settingsBy(nodeSchema), "configuration"],
  ["c/submitter/submitter.json", settingsBy(submitterSchema), "configuration"],
  ["ada/card.json", readCard, "card"],
  ["c/charter.json", readCharterFile, "charter"],
  ["certificate.json", (file) => must(loadCertificate(file)), "certificate"],
  ["ada/tokens.json", readTokensFile, "tokens"],
  ["ada/node.key", readSeed, null],
  ["ada/evm.key", loadKeyFile, null],
  ["ada/read.token", (file) => accessTo("node", undefined, { QUORATE_TOKEN_FILE: file }), null],
] as const;

describe.each(KINDS)("%s", (name, reader, format) => {
  const original = () => readFileSync(at(name), "utf8");
  const copy = () => at(`${name}.copy`);
  const read = async (content, size?) => {
    writeFileSync(copy(), content, { mode: 0o600 });
    if (size !== undefined) truncateSync(copy(), size);
    return await reader(copy());
  };
  const refusal = async (content, size?) => {
    const message = await read(content, size).then(() => "it was accepted", String);
    expect(message).toContain(copy());
    return message;
  };

  test("reads the same however it was saved", async () => {
    const expected = await reader(at(name));
    for (const [how, save] of Object.entries(format === null ? TEXT_SAVINGS : JSON_SAVINGS))
      expect(await read(save(original())), how).toEqual(expected);
  });

  test("is refused by name when emptied, cut, zeroed or huge, and is not quoted", async () => {
    await refusal("");
    await refusal(original().slice(0, 8));
    expect(await refusal(`!${original()}`)).not.toContain(original().slice(12, 24));
    expect(await refusal("", 100)).toContain("only zero bytes");
    expect(await refusal(original(), 2 ** 30)).toContain("is larger than");
  });

  test("is refused as UTF-16 without a byte order mark, and the message says so", async () => {
    const unmarked = Buffer.from(original(), "utf16le");
    expect(await refusal(unmarked)).toContain("UTF-16 without a byte order mark");
    expect(await refusal(unmarked.swap16())).toContain("UTF-16 without a byte order mark");
  });

  if (format === null) return;

  test("is refused with an unknown or a repeated key", async () => {
    const withKey = (key) => original().replace("{", `{"${key}": 1,`);
    expect(await refusal(withKey("extra"))).toMatch(/extra|fields other than/);
    const [, first] = /"(\w+)"/.exec(original());
    expect(await refusal(withKey(first))).toContain(`repeats the key "${first}" at line 2`);
  });

  test("of a newer release is refused with both versions, whatever its shape", async () => {
    const newer = JSON.stringify({ format: `quorate-${format}/7`, other: "shape" });
    expect(await refusal(newer)).toMatch(new RegExp(`version 7, .* version ${FORMATS[format]}\\b`));
  });
});

test("newer rules are named as such, though they have unknown keys", async () => {
  const text = readFileSync(at("c/charter.json"), "utf8");
  writeFileSync(at("rules.json"), text.replace(/"version": \d+/, '"version": 7, "more": 1'));
  await expect(readCharterFile(at("rules.json"))).rejects.toThrow(
    /rules\.json.*"rules".* 7, .* 3\b/,
  );
});

test("an id keeps its case, and a node's key may begin with 0x", () => {
  expect(must(loadCertificate(at("certificate.json"))).batch.items[0].txId).toMatch(/^0xaBaB/);
  writeFileSync(at("0x.key"), `0x${readFileSync(at("ada/node.key"), "utf8")}`, { mode: 0o600 });
  expect(readSeed(at("0x.key"))).toEqual(readSeed(at("ada/node.key")));
});

test.each([
  ['{\r\n"a": "s3cret",\r\n}', "line 3, column 1: remove the comma"],
  ['["s3cret",]', "remove the comma"],
  ["{\n  // s3cret\n}", "line 2, column 3: JSON has no comments"],
  ['{"a": “s3cret”}', "column 7: use straight double quotes"],
  ['{"a": s3cret}', "column 7: look for a missing"],
  ['{"a": "C:\\s3cret"}', "write a backslash twice"],
  ['{"a": "s3cret,\n"b": 1}', "line 1, column 15: a text lacks its closing quote"],
  ['{"a": "C:\\users"}', "write a backslash twice"],
  ['{"a": "s3cret', "ends too early"],
  ['{"a": "s3cret",\n"b":', "line 2, column 5: it ends too early"],
  ['["s3cret"', "column 10: it ends too early"],
  ['{"a": "s3cret\uFFFD"}', "save it as UTF-8"],
  ['[{"a": 1, "\\u0061": 2}]', 'repeats the key "a"'],
  ['{"s3cret": 1, "s3cret": 2}', "repeats the key (not shown)"],
])("%j is refused with place and cause", (text, said) => {
  const { error } = parseSavedJson(text);
  expect(error).toContain(said);
  expect(error).not.toContain("s3cret");
});

test("deep or dense JSON is refused", () => {
  expect(parseSavedJson("[".repeat(40_000) + "]".repeat(40_000)).error).toContain("too deeply");
  expect(parseSavedJson(`[${"1,".repeat(1_000_000)}1]`).error).toContain("has more than");
});

test("a pipe is read, up to the same limit", () => {
  const through = (text) => {
    execFileSync("mkfifo", [at(text)]);
    spawn("sh", ["-c", 'printf %s "$0" > "$1"', text, at(text)]);
    return readText(at(text), { bytesMax: 5 });
  };
  expect(through("short")).toEqual({ ok: true, value: "short" });
  expect(through("longer")).toMatchObject({ error: { kind: "too-large" } });
});

test("a command names the mistake in its configuration", async () => {
  writeFileSync(at("comma.json"), '{"nodeId": "ada",}');
  const said = await quorate("trustee", "list", "-c", at("comma.json"));
  expect(said).toEqual(failure(2, "line 1, column 18: remove the comma"));
});

test.each([
  ["", "is empty; it may be another program's"],
  ['{"phase": "rea', "is not valid JSON"],
  ["\0\0\0\0", "holds only zero bytes"],
  ['{"format": "quorate-dev-state/7"}', "has format version 7"],
])("a local cluster's state of %j is named, and left as it is", async (content, said) => {
  writeFileSync(at("state.json"), content);
  expect(await quorate("dev", "down", "--dir", at(""))).toEqual(failure(1, `state.json ${said}`));
  expect(readFileSync(at("state.json"), "utf8")).toBe(content);
});

test("a key that was pasted for a card's address is not printed", async () => {
  const card = JSON.parse(readFileSync(at("ada/card.json"), "utf8"));
  writeFileSync(at("pasted.json"), JSON.stringify({ ...card, evmAddress: `0x${"5e".repeat(32)}` }));
  await expect(readCard(at("pasted.json"))).rejects.toThrow(/evmAddress: .*40 hexadecimal digits$/);
});
