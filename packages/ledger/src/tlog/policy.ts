import { assert, bytesToHex, err, ok, type Result } from "@quorate/core";
import { formatKey, type NoteKey, parseKey } from "./note.ts";

/**
 * A trust policy, which defines the signatures that a valid checkpoint needs.
 * @see c2sp.org/tlog-policy
 */
export interface Policy {
  /**
   * The trusted logs' keys, any one of which must sign the checkpoint. A key's name is the log's
   * name (origin).
   */
  readonly logs: readonly { readonly key: NoteKey; readonly url?: string }[];
  readonly witnesses: readonly {
    readonly name: string;
    readonly key: NoteKey;
    readonly url?: string;
  }[];
  /**
   * Groups that are satisfied once `threshold` members have cosigned. Each member is the name of a
   * witness or of an earlier group.
   */
  readonly groups: readonly {
    readonly name: string;
    readonly threshold: number;
    readonly members: readonly string[];
  }[];
  /** The name of the witness or group that must cosign, or "none" if no cosignature is needed. */
  readonly quorum: string;
}

/** Whether these witnesses, by name, meet the policy's quorum. */
export function meetsQuorum({ groups, quorum }: Policy, witnesses: readonly string[]): boolean {
  const met = new Set(["none", ...witnesses]);
  for (const { name, threshold, members } of groups)
    if (members.filter((member) => met.has(member)).length >= threshold) met.add(name);
  return met.has(quorum);
}

export function formatPolicy({ logs, witnesses, groups, quorum }: Policy): string {
  const lines = [
    ...logs.map(({ key, url }) => ["log", formatKey(key), url]),
    ...witnesses.map(({ name, key, url }) => ["witness", name, formatKey(key), url]),
    ...groups.map(({ name, threshold, members }) => ["group", name, threshold, ...members]),
    ["quorum", quorum],
  ];
  const written = lines.map((words) => words.filter((word) => word !== undefined));
  // Validate each word, or else a trustee's name or URL could inject a line that adds a trusted
  // key.
  for (const word of written.flat())
    assert(/^[!-~\u0080-\uffff]+$/.test(String(word)), "a policy's word has no blank");
  return written.map((words) => `${words.join(" ")}\n`).join("");
}

/** Parses a policy file. The error for an invalid line includes its line number. */
export function parsePolicy(text: string): Result<Policy, string> {
  const parser = new PolicyParser();
  for (const [i, line] of text.split("\n").entries()) {
    const wrong = /[^\t -~\u0080-\uffff]/.test(line)
      ? "it holds a control character, such as a carriage return"
      : parser.add(line.split(/[ \t]+/).filter((word) => word !== ""));
    if (wrong !== null) return err(`line ${i + 1} of the policy: ${wrong}`);
  }
  const { logs, witnesses, groups, quorum } = parser;
  if (quorum === undefined) return err('the policy needs a line "quorum NAME" or "quorum none"');
  return ok({ logs, witnesses, groups, quorum });
}

/**
 * Parses a policy line by line. Each method takes one line's words, and returns an error message or
 * null.
 */
class PolicyParser {
  readonly logs: Policy["logs"][number][] = [];
  readonly witnesses: Policy["witnesses"][number][] = [];
  readonly groups: Policy["groups"][number][] = [];
  quorum: string | undefined;
  readonly #names = new Set(["none"]);
  /** The witnesses and groups that are not yet a member of any group. */
  readonly #free = new Set<string>();
  readonly #keys = new Set<string>();

  add([keyword, ...words]: readonly string[]): string | null {
    if (keyword === undefined || keyword.startsWith("#")) return null;
    if (keyword === "log") return this.#addKey(null, words);
    const [name, ...rest] = words;
    if (!["witness", "group", "quorum"].includes(keyword))
      return "it must begin with log, witness, group or quorum";
    if (name === undefined) return `a name must follow "${keyword}"`;
    if (keyword === "quorum") {
      if (this.quorum !== undefined || rest.length > 0) return "a policy has one quorum";
      this.quorum = name;
      return this.#names.has(name) ? null : `${name} must be defined on an earlier line`;
    }
    if (this.#names.has(name)) return `the name ${name} is taken`;
    const wrong = keyword === "group" ? this.#addGroup(name, rest) : this.#addKey(name, rest);
    this.#names.add(name);
    this.#free.add(name);
    return wrong;
  }

  /**
   * Adds a log's or a witness's key.
   * @param name the witness's name, or null for a log
   */
  #addKey(name: string | null, [text = "", url, ...rest]: readonly string[]): string | null {
    const key = parseKey(text);
    if (!key.ok) return key.error;
    if (rest.length > 0) return "only a URL may follow the key";
    if (key.value.type !== (name === null ? "log" : "cosigner"))
      return "a log's key must be of type 0x01, and a witness's of type 0x04";
    // A cosignature does not cover its signer's name: one key under two names would count twice.
    const identity = `${key.value.type} ${bytesToHex(key.value.publicKey)}`;
    if (this.#keys.has(identity)) return "an earlier line has the same public key";
    const label = text.split("+", 2).join("+");
    if (this.#keys.has(label)) return "an earlier key has the same name and id";
    this.#keys.add(identity).add(label);
    const entry = { key: key.value, ...(url === undefined ? {} : { url }) };
    if (name === null) this.logs.push(entry);
    else this.witnesses.push({ name, ...entry });
    return null;
  }

  #addGroup(name: string, [count = "", ...members]: readonly string[]): string | null {
    const digits = count === "any" ? "1" : count === "all" ? String(members.length) : count;
    const threshold = /^\d+$/.test(digits) ? Number(digits) : 0;
    if (threshold < 1 || threshold > members.length)
      return "a group needs members, and a threshold of any, all, or 1 up to their number";
    for (const member of members)
      if (!this.#free.delete(member))
        return `${member} must be defined on an earlier line, and be a member only once`;
    this.groups.push({ name, threshold, members });
    return null;
  }
}
