import { say } from "./log.mjs";

const PROGRESS_EVERY_MS = 10_000;

/** A Vitest reporter that prints a line of progress now and then, and each failure in full. */
export default class ProgressReporter {
  #files = 0;
  #finished = 0;
  #printedAtMs = performance.now();

  onTestRunStart(specifications) {
    this.#files = specifications.length;
  }

  onTestCaseResult(test) {
    const { state, errors } = test.result();
    if (state === "failed")
      printErrors(`${test.module.relativeModuleId} > ${test.fullName}`, errors);
  }

  onTestSuiteResult(suite) {
    printErrors(`${suite.module.relativeModuleId} > ${suite.fullName}`, suite.errors());
  }

  onTestModuleEnd(module) {
    printErrors(module.relativeModuleId, module.errors());
    this.#finished += 1;
    if (performance.now() - this.#printedAtMs < PROGRESS_EVERY_MS) return;
    this.#printedAtMs = performance.now();
    say(`     ${module.project.name}: ${this.#finished} of ${this.#files} files`);
  }

  onTestRunEnd(_modules, unhandledErrors) {
    printErrors("an error outside any test", unhandledErrors);
  }
}

function printErrors(place, errors) {
  for (const { stack, message, diff = "" } of errors)
    say(`FAIL ${place}\n${stack ?? message}\n${diff}`);
}
