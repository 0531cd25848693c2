import { concatBytes, err, ok, toBase64, unwrap, utf8 } from "@quorate/core";
import { describe, expect, it } from "vitest";
import { formatCheckpoint, parseCheckpoint, verifyCheckpoint } from "./checkpoint.ts";
import {
  cosignNote,
  formatKey,
  formatNote,
  type NoteSignature,
  parseKey,
  parseNote,
  signNote,
  signersOf,
} from "./note.ts";
import { formatPolicy, meetsQuorum, parsePolicy } from "./policy.ts";
import { formatProofFile, parseProofFile, verifyProofFile } from "./proof-file.ts";
import { LogReader } from "./reader.ts";
import { entriesOf, flipped, keyOf, logOf, verifyByNode } from "./testing/fixtures.ts";

const ORIGIN = "log.example/2027";
const LOG = keyOf("log", ORIGIN);
const STANDBY = keyOf("log", ORIGIN, "standby");
const OTHER_LOG = keyOf("log", "other.example");
const witness = (name: string) => keyOf("cosigner", name);
const [A, B, C, D] = [witness("a"), witness("b"), witness("c"), witness("d")];
const [a, b, c] = [A, B, C].map(([key]) => formatKey(key));

const POLICY_TEXT = `log ${formatKey(LOG[0])} https://log.example
log ${formatKey(STANDBY[0])}
log ${formatKey(OTHER_LOG[0])}
witness A ${a} https://a.example
witness B ${b}
witness C ${c}
group trustees 2 A B C
quorum trustees
`;
const POLICY = unwrap(parsePolicy(POLICY_TEXT));

const { head, files } = logOf(entriesOf(7));
const TEXT = formatCheckpoint({ origin: ORIGIN, ...head });
const signedBy = (...pairs: (typeof LOG)[]): NoteSignature[] =>
  pairs.map((pair, i) =>
    pair[0].type === "log" ? signNote(TEXT, ...pair) : cosignNote(TEXT, ...pair, 1_000 + i),
  );
const check = (signatures: readonly NoteSignature[]) =>
  verifyCheckpoint(formatNote({ text: TEXT, signatures }), POLICY, verifyByNode);

describe("a note", () => {
  const KEY = "example.com/foo+530d903a+AekyeRrm56hApGFkyQR4ZCbV54Id2LKaANYcrnKv3U2k";
  const NOTE = `This is an example message.

— example.com/foo Uw2QOkn8srV1yJGh2VYRlL1Tnagv1YEq6TfXppzi2ONncAlTgK7Ztg1ERYNZXsYjOBH3mFXmRKuwHjG1Yu72IneyaQM=
`;

  it("of the specification verifies, and is written back as it was", () => {
    const [key, note] = [unwrap(parseKey(KEY)), unwrap(parseNote(NOTE))];
    expect(signersOf(note, [key], verifyByNode)).toEqual(ok([{ key, timeSeconds: null }]));
    expect(formatNote(note)).toBe(NOTE);
  });

  it("may have empty lines in its text, and any other character", () => {
    const text = "a\n\n— b AAAAAAAA\n\n\u{1f5f3}\n\n";
    const note = { text, signatures: [signNote(text, ...LOG)] };
    expect(parseNote(formatNote(note))).toEqual(ok(note));
  });

  it.each([
    ["no signature", "a\n\n"],
    ["no empty line", NOTE.replace("\n\n", "\n")],
    ["no last newline", NOTE.trimEnd()],
    ["a tab", `\t${NOTE}`],
    ["half a character", `\ud800${NOTE}`],
    ["a hyphen", NOTE.replace("—", "-")],
    ["a plus in a name", NOTE.replace("/foo", "+foo")],
    ["a wide space in a name", NOTE.replace("/foo", "\u2003foo")],
    ["stray bits in base64", NOTE.replace("QM=", "QN=")],
    ["only a key's id", "a\n\n— a AAAAAA==\n"],
    ["a text of more than 65,536 characters", "a".repeat(65_536) + NOTE],
    ["201 signatures", `a\n\n${"— a AAAAAAAA\n".repeat(201)}`],
  ])("is refused with %s", (_, note) => expect(parseNote(note).ok).toBe(false));

  it("may have 200 signatures", () => {
    expect(unwrap(parseNote(`a\n\n${"— a AAAAAAAA\n".repeat(200)}`)).signatures).toHaveLength(200);
  });

  it.each([
    ["another id", KEY.replace("530d", "530e")],
    ["another name", KEY.replace("foo", "fop")],
    ["no name", KEY.replace("example.com/foo", "")],
    ["an unknown type", KEY.replace("+Ae", "+Au")],
    ["too few bytes", KEY.slice(0, -4)],
  ])("has no key with %s", (_, key) => expect(parseKey(key).ok).toBe(false));

  it("is never signed as free text by a cosigner's key", () => {
    expect(() => signNote(TEXT, ...A)).toThrow("only a log's key");
  });
});

describe("a checkpoint", () => {
  it("is valid with any key of its log and a quorum, and tells the cosigners' times", () => {
    for (const log of [LOG, STANDBY]) {
      const { signers, ...checkpoint } = unwrap(check(signedBy(log, D, C, A)));
      expect(checkpoint).toEqual({ origin: ORIGIN, ...head });
      expect(signers.map(({ timeSeconds }) => timeSeconds)).toEqual([null, 1_002n, 1_003n]);
    }
  });

  it.each([
    ["NO_QUORUM", "one witness", [LOG, A]],
    ["NO_QUORUM", "one witness twice", [LOG, A, A]],
    ["NO_QUORUM", "one witness and a stranger", [LOG, A, D]],
    ["UNKNOWN_LOG", "witnesses alone", [A, B, C]],
    ["UNKNOWN_LOG", "the key of another origin", [OTHER_LOG, A, B]],
    ["UNKNOWN_LOG", "strangers alone", [D]],
  ])("is refused as %s with %s", (kind, _, pairs) => {
    expect(check(signedBy(...pairs))).toMatchObject(err({ kind }));
  });

  it("is refused for one wrong signature of a known key, although a quorum has signed", () => {
    const [good] = signedBy(C) as [NoteSignature];
    const late = `cosignature/v1\ntime ${-(2n ** 63n)}\n${TEXT}`;
    const wrong = [
      flipped(good.bytes, 11),
      flipped(good.bytes, 12),
      good.bytes.slice(0, 11),
      concatBytes(good.bytes, Uint8Array.of(0)),
      concatBytes(
        good.bytes.slice(0, 4),
        Uint8Array.of(128, 0, 0, 0, 0, 0, 0, 0),
        C[1](utf8(late)),
      ),
    ];
    for (const bytes of wrong)
      expect(check([...signedBy(LOG, A, B), { ...good, bytes }])).toMatchObject(
        err({ kind: "BAD_SIGNATURE" }),
      );
  });

  it("may have extension lines", () => {
    expect(parseCheckpoint(`${TEXT}more\n`)).toEqual(ok({ origin: ORIGIN, ...head }));
  });

  it.each([
    ...["07", "-7", "7.0", " 7", "0", String(2 ** 53)].map((size) =>
      TEXT.replace("\n7\n", `\n${size}\n`),
    ),
    TEXT.replace(ORIGIN, ""),
    TEXT.replace(toBase64(head.root), toBase64(head.root.slice(1))),
    TEXT.trimEnd(),
    `${TEXT}\nmore\n`,
  ])("is never %j", (text) => expect(parseCheckpoint(text).ok).toBe(false));
});

describe("a policy", () => {
  it("is written back as it was, and may have comments and blanks", () => {
    expect(formatPolicy(POLICY)).toBe(POLICY_TEXT);
    expect(parsePolicy(` # é\n\n${POLICY_TEXT.replaceAll(" ", " \t")}`)).toEqual(ok(POLICY));
  });

  it("is not written with a URL that would add a line", () => {
    const logs = [{ key: LOG[0], url: `https://a.example\nlog ${formatKey(OTHER_LOG[0])}` }];
    expect(() => formatPolicy({ ...POLICY, logs })).toThrow("no blank");
  });

  const WITNESSES = `witness A ${a}\nwitness B ${b}\nwitness C ${c}\n`;
  it.each([
    ["quorum none", ["", "A", "AB", "AC", "BC"]],
    ["quorum B", ["AB", "BC"]],
    ["group g any B C\ngroup h all A g\nquorum h", ["AB", "AC"]],
  ])("with %j is met by %j", (rest, met) => {
    const policy = unwrap(parsePolicy(WITNESSES + rest));
    const sets = ["", "A", "AB", "AC", "BC"];
    expect(sets.filter((set) => meetsQuorum(policy, set.split("")))).toEqual(met);
  });

  it.each([
    [`witness D ${formatKey({ ...A[0], name: "d" })}`, "same public key"],
    [`witness A ${formatKey(D[0])}`, "is taken"],
    [`witness none ${formatKey(D[0])}`, "is taken"],
    [`witness D ${formatKey(LOG[0])}`, "of type"],
    [`log ${formatKey(D[0])}`, "of type"],
    [`log ${formatKey(LOG[0])} url more`, "only a URL"],
    ["group g 2 A A", "only once"],
    ["group g 1 none", "earlier line"],
    ["group g 1 g", "earlier line"],
    ["group g 0 A", "threshold"],
    ["group g 2 A", "threshold"],
    ["group g all", "threshold"],
    ["quorum g", "earlier line"],
    ["quorum A B", "one quorum"],
    ["quorum", "a name"],
    ["quorum A\r", "control character"],
    ["qourum A", "must begin"],
  ])("refuses %j, and names the line", (line, words) => {
    expect(parsePolicy(`${WITNESSES}${line}\n`)).toEqual(
      err(expect.stringMatching(`^line 4 .*${words}`)),
    );
  });

  it.each(["", "quorum A\nquorum A", "group g 1 A\ngroup h 1 A\nquorum h"])(
    "is refused when it ends with %j",
    (rest) => expect(parsePolicy(WITNESSES + rest).ok).toBe(false),
  );
});

describe("a proof file", () => {
  const proof = unwrap(new LogReader(head, files).inclusionProof(4));
  const checkpoint = formatNote({ text: TEXT, signatures: signedBy(LOG, A, B) });
  const FILE = { index: 4, proof, checkpoint };
  const holds = (text: string, entry = utf8("entry 4")): boolean => {
    const file = parseProofFile(text);
    return file.ok && verifyProofFile(file.value, entry, POLICY, verifyByNode).ok;
  };

  it("has the lines of the specification, with or without extra data and hashes", () => {
    const file = { extra: utf8("hi"), index: 0, proof: [], checkpoint };
    expect(formatProofFile(file)).toBe(
      `c2sp.org/tlog-proof@v1\nextra aGk=\nindex 0\n\n${checkpoint}`,
    );
    for (const one of [file, FILE]) expect(parseProofFile(formatProofFile(one))).toEqual(ok(one));
  });

  it("holds for its entry only, and not with any one character changed", () => {
    const text = formatProofFile(FILE);
    expect(holds(text)).toBe(true);
    expect(holds(text, utf8("entry 5"))).toBe(false);
    const changed = Array.from(
      text,
      (_, at) =>
        text.slice(0, at) + String.fromCharCode(text.charCodeAt(at) ^ 1) + text.slice(at + 1),
    );
    expect(changed.filter((one) => holds(one))).toEqual([]);
  });
});
