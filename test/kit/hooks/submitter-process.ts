// Started by `hookedProgram`.
import { runSubmitter } from "./run-submitter.ts";

void runSubmitter();
