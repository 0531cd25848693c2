/** A definition's parameters and body, as they stand in the text. */
function definitionOf(source: string, name: string): readonly (string | undefined)[] {
  const body = String.raw`(?:[^\n]*\n)(?:[ \t]+\S[^\n]*\n|[ \t]*\n(?=[ \t]+\S))*`;
  const found = new RegExp(String.raw`^${name}(\([^)\n]*\))? ==(${body})`, "m").exec(source);
  return found?.slice(1) ?? [];
}

/**
 * Writes a formula in terms of the next state. tla-checker primes variables only: of `(P)'` it takes the whole definition away.
 * @param copies gets the primed copy of each operator that is met; null for one without a variable in it
 */
function primed(formula: string, source: string, copies: Map<string, string | null>): string {
  const variables = /^VARIABLES (.+)$/m.exec(source)?.[1]?.split(", ") ?? [];
  // A word after "." or before "|->" is a record's field, one in quotes is text.
  return formula.replaceAll(/"[^"]*"|(?<![.\w\\])[A-Za-z]\w*(?!\w)(?!\s*\|->)/g, (word) => {
    if (word.startsWith('"')) return word;
    if (variables.includes(word)) return `${word}'`;
    if (!copies.has(word)) {
      copies.set(word, null);
      const [parameters = "", body = ""] = definitionOf(source, word);
      const next = primed(body, source, copies);
      // It must stand after the copies that it uses.
      copies.delete(word);
      copies.set(word, next === body ? null : `${word}InNextState${parameters} ==${next}`);
    }
    return copies.get(word) ? `${word}InNextState` : word;
  });
}

/**
 * Reads a property of the form `\A x \in S : P ~> Q`; anything else that is no property of steps is an error.
 *
 * tla-checker looks for P in the cycle that a behaviour ends in, and nowhere before it. A P that is true only for a while is
 * never found there, and the property holds whatever Q is. So P must stay true until Q is: then P without Q is in the cycle.
 *
 * @returns the definitions to add. `nameStays` says of a step that P => P' \/ Q'. `nameNever` says of
 * a state that P is nowhere true: where that always holds, the property can't fail.
 */
export function leadsTo(name: string, source: string): readonly string[] {
  const [, body = ""] = definitionOf(source, name);
  const [, quantifiers = "", formula = ""] = /^\s*((?:\\A [^:]+:\s*)*)([\s\S]*)$/.exec(body) ?? [];
  const [left = "", right, ...more] = formula.split("~>");
  if (right === undefined || more.length > 0 || left.includes("[]") || right.includes("[]"))
    throw new Error(`${name} must be [][A]_vars, or \\A x \\in S : P ~> Q`);
  const bound = [...quantifiers.matchAll(/\\A ([\w, ]+?) \\in /g)].map(([, names]) => names);
  const parameters = bound.length === 0 ? "" : `(${bound.join(", ")})`;
  const copies = new Map<string, string | null>();
  const [p, pNext, qNext] = ["Left", "LeftNext", "RightNext"].map((end) => name + end + parameters);
  const own = [
    `${p} == ${left.trim()}\n`,
    `${pNext} == ${primed(left.trim(), source, copies)}\n`,
    `${qNext} ==${primed(right, source, copies)}`,
    `${name}Never ==\n  ${quantifiers.trim()}\n    ~${p}\n`,
    `${name}Stays ==\n  ${quantifiers.trim()}\n    ${p} => (${pNext} \\/ ${qNext})\n`,
  ];
  return [...[...copies.values()].filter((text) => text !== null), ...own];
}
