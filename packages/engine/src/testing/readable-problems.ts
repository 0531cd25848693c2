import { Problems } from "@quorate/core/runtime";

export class ReadableProblems extends Problems {
  /** All of them in one line, or null when nothing is known. */
  get text(): string | null {
    const { all } = this;
    return all.length === 0 ? null : all.map(({ text }) => text).join("; ");
  }
}
