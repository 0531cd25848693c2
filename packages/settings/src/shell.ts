// What a shell, a compose file or a person hands to a program. Apart from the rest, for it loads nothing.

/**
 * A text without what is left around it: spaces, and quotes on both sides, which env files keep.
 * An empty one counts as not given, wherever it stands.
 */
export function bareText(text: string): string {
  const bare = text.trim();
  return /^(["'])((?!\1).)*\1$/s.test(bare) ? bare.slice(1, -1).trim() : bare;
}

/** Makes an empty variable of ours an unset one (compose files turn `X=${X}` into one), and the others bare. */
export function tidyEnvironment(env: NodeJS.ProcessEnv): void {
  for (const [name, text = ""] of Object.entries(env)) {
    if (!name.startsWith("QUORATE_")) continue;
    const bare = bareText(text);
    // Beside a Service named quorate-api, Kubernetes sets QUORATE_API_PORT to its address.
    const isServiceLink = name.endsWith("_PORT") && /^(?:tcp|udp|sctp):\/\//.test(bare);
    if (bare === "" || isServiceLink) delete env[name];
    else env[name] = bare;
  }
}

/** What commander says of a wrong command line, without the words that were typed: one may be a URL with a password. */
export function withoutValues(text: string): string {
  return text
    .replace(/ (argument|value) '.*' is invalid/s, " $1 is invalid")
    .replace(/(unknown option '(?:--[\w-]+|-\w)).*'/s, "$1'")
    .replace(/(but got \d+): .*/s, "$1");
}
