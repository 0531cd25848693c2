import { CHAINS } from "../../e2e/matrix/profiles/chains.ts";
import { profileScenario } from "../lib/chain-profile-scenario.ts";

export const scenarios = Object.entries(CHAINS).map(([name, profile]) =>
  profileScenario(name, profile),
);
