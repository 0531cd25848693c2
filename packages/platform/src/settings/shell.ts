// Cleans up input from shells, compose files and users. It is a separate file with no imports, so
// that it is cheap to load.

/**
 * Strips surrounding spaces and matching quotes, which env files keep. Callers treat an empty
 * result as not given.
 */
export function bareText(text: string): string {
  const bare = text.trim();
  return /^(["'])((?!\1).)*\1$/s.test(bare) ? bare.slice(1, -1).trim() : bare;
}

/**
 * Applies `bareText` to the QUORATE_ variables, and unsets empty ones, which compose files produce
 * from `X=${X}`.
 */
export function tidyEnvironment(env: NodeJS.ProcessEnv): void {
  for (const [name, text = ""] of Object.entries(env)) {
    if (!name.startsWith("QUORATE_")) continue;
    const bare = bareText(text);
    // Kubernetes injects such variables: for a Service named quorate-api, it sets QUORATE_API_PORT
    // to a tcp:// address.
    const isServiceLink = name.endsWith("_PORT") && /^(?:tcp|udp|sctp):\/\//.test(bare);
    if (bare === "" || isServiceLink) delete env[name];
    else env[name] = bare;
  }
}

/**
 * Removes the user's argument values from commander's error message, because a value may be a URL
 * with a password.
 */
export function withoutValues(text: string): string {
  return text
    .replace(/ (argument|value) '.*' is invalid/s, " $1 is invalid")
    .replace(/(unknown option '(?:--[\w-]+|-\w)).*'/s, "$1'")
    .replace(/(but got \d+): .*/s, "$1");
}
