import { expect, it } from "vitest";
import { splitAtCode } from "./code-spans.ts";

it.each([
  "Rule it out with |quorate guard check|. Then run: |quorate doctor --config observer.json|",
  "Fix the cause, which |quorate status| and the log name.",
  "Run |quorate doctor --config node.json| at each trustee.",
  "See why: |quorate submissions list --state QUARANTINED|",
  "paused by |0x9999…9999|, see (|quorate deposit 0xabcdef|)",
])("finds where each command and address ends: %s", (marked) => {
  expect(splitAtCode(marked.replaceAll("|", "")).join("|")).toBe(marked);
});
