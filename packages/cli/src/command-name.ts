import { INSTALLATION } from "@quorate/localcluster/apps";

/** How to call this command again from where it runs: a checkout has it behind npm, an installation on PATH. */
export const COMMAND: string = INSTALLATION === null ? "npm run -s quorate --" : "quorate";
