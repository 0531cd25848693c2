import type { TallyStore } from "@quorate/core/ports";
import { firstDiagnosis, NEEDS, type Problem } from "@quorate/core/runtime";
import {
  type Check,
  checkOf,
  MemberProbe,
  type Options,
  StoreProbe,
  type TrustedCharters,
  type Uses,
} from "@quorate/engine";
import type { History } from "./history/history.ts";

export interface HealthDependencies extends Uses<"clock" | "problems"> {
  readonly store: TallyStore;
  readonly charters: Pick<TrustedCharters, "problem">;
  readonly delivery: { readonly hasStarted: boolean; readonly leading: boolean };
  readonly history: Pick<History, "status">;
}

/** Probes etcd, and computes the submitter's readiness checks. */
export class SubmitterHealth {
  readonly #deps: HealthDependencies;
  readonly #probe: StoreProbe;
  readonly #members: MemberProbe;

  constructor(dependencies: HealthDependencies) {
    this.#deps = dependencies;
    this.#probe = new StoreProbe(dependencies);
    this.#members = new MemberProbe(dependencies);
  }

  /** Resolves when aborted. */
  async run(options: Options): Promise<void> {
    const isEtcdFailing = (): boolean =>
      this.checks().some(({ name, ok }) => name === "etcd" && !ok);
    await Promise.all([this.#probe.run(options), this.#members.run(isEtcdFailing, options)]);
  }

  checks(): readonly Check[] {
    const { problems, charters, delivery, history } = this.#deps;
    const { all } = problems;
    const isNeed = (name: string): boolean => NEEDS.some((need) => need === name);
    const fine = "nothing is known against it";
    const checkFor = (name: string, found: readonly Problem[]): Check => {
      const texts = found.map(({ text }) => text).join("; ");
      return checkOf(name, texts || null, fine, firstDiagnosis(found));
    };
    const unsent = all.filter(({ name }) => !isNeed(name));
    const checks = [
      checkOf("started", delivery.hasStarted ? null : "still starting", "started"),
      checkOf("charter", charters.problem, "as in the contract"),
      ...NEEDS.map((need) => {
        const found = all.filter(({ name }) => name === need);
        // A leader that loses etcd loses its lease and exits. A standby needs the probe to report
        // that it could not take over.
        if (need === "etcd" && found.length === 0)
          return checkOf(need, this.#probe.problem, fine, this.#probe.diagnosis);
        return checkFor(need, found);
      }),
      checkFor("sending", unsent),
      // A standby is ready too: it takes over when the leader's lease ends.
      checkOf("leader", null, delivery.leading ? "this process leads" : "standing by"),
      ...history.status().checks,
    ].flatMap((check) => (check.name === "etcd" ? this.#members.explain(check) : check));
    return [...checks, problems.check(checks)];
  }
}
