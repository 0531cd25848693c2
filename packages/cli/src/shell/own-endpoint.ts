import { toggle } from "./command.ts";

/** The one way to let a sole provider decide what a chain holds. */
export const OWN_ENDPOINT = toggle(
  "--own-endpoint",
  "trust a sole provider, because it is a chain node that you run",
);
