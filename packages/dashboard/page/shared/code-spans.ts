/** The `quorate` commands that take a subcommand. */
const GROUPS =
  "ban|bridge|cluster|dev|documents|evidence|guard|log|questions|records|submissions|submitter|token|trustee";
/**
 * Matches a command's argument: a placeholder in capitals, a JSON file name or a hexadecimal value.
 */
const VALUE = String.raw`[A-Z_]{2,}\b|[\w-]+\.json|0x\w+`;
const COMMAND = String.raw`\bquorate (?:(?:${GROUPS}) )?[a-z-]+(?: (?:--[a-z-]+|${VALUE}))*`;
const CODE = new RegExp(String.raw`(${COMMAND}|\b0x[0-9a-fA-F]{4,}(?:…[0-9a-f]+)?)`);

/** Splits a sentence so that every second part is a command, an address or a hash. */
export const splitAtCode = (text: string): readonly string[] => text.split(CODE);
