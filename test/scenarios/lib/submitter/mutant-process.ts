// The submitter, wrong in the one way that CHAOS_MUTANT names: the harness must notice.
import { runSubmitter } from "../../../kit/hooks/run-submitter.ts";
import { findMutant } from "./mutants.ts";

await runSubmitter(findMutant(process.env["CHAOS_MUTANT"] ?? "").wrap);
