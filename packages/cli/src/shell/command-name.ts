import { INSTALLATION } from "@quorate/dev/apps";
import { shellWord } from "./shell-word.ts";

/** What the user must type to run `quorate` again from this directory. Used in printed hints. */
export const COMMAND: string = commandName(process.env);

function commandName(env: NodeJS.ProcessEnv): string {
  if (INSTALLATION !== null) return env["npm_command"] === "exec" ? "npx quorate" : "quorate";
  const isOwnScript = ["quorate", "demo"].includes(env["npm_lifecycle_event"] ?? "");
  const checkout = env["npm_config_local_prefix"];
  if (!isOwnScript || checkout === undefined || checkout === process.cwd())
    return "npm run -s quorate --";
  return `npm run -s --prefix ${shellWord(checkout)} quorate --`;
}
