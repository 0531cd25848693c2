/** Each kind has a limit of its own, or a trustee's dissent could crowd out a gap. */
const PER_KIND_MAX = 100;

/** The notes below an audit's verdict, each once and in order. */
export class Remarks {
  /** Each text's kind. Adding these to a new list restores this one. */
  readonly kinds = new Map<string, string>();
  readonly #counts = new Map<string, number>();

  add(text: string, kind = "others"): void {
    if (this.kinds.has(text)) return;
    const count = this.#counts.get(kind) ?? 0;
    this.#counts.set(kind, count + 1);
    this.kinds.set(count < PER_KIND_MAX ? text : `further remarks on ${kind} are left out`, kind);
  }

  /** Adds a remark that no limit leaves out. */
  keep(text: string, kind: string): void {
    this.kinds.set(text, kind);
  }
}
