// SQLite takes a damaged frame for the end of its log, and an empty file for a new one. So the file
// of questions counts its writes, and a mark beside it holds the count that was last synced. A file
// with a lower count has lost writes that a backend was told are on disk.
//
// The mark is raised after the file's sync, and is not synced itself. So it costs a request no second
// sync, and a crash can leave it behind the file, but never ahead.

import { existsSync, readFileSync, writeSync } from "node:fs";
import { type FileHandle, open } from "node:fs/promises";
import { FORMATS, NewerFormatError } from "@quorate/core";
import { replaceFile } from "../files/replace-file.ts";
import { corruption } from "../sqlite/file-error.ts";

const markPathOf = (questionsPath: string): string => `${questionsPath}.synced`;

const LINE = /^quorate-questions-synced\/(\d+) (\d{16}\n$)?/;

/** Its length is fixed, so that a write replaces it in place, within one sector. */
const lineOf = (writes: number): string =>
  `quorate-questions-synced/1 ${String(writes).padStart(16, "0")}\n`;

/**
 * Throws if the file of questions is behind its mark. Release 0.7.0 changes neither count, and a
 * file that only it has used has no mark.
 * @param writes the file's own count
 */
export function refuseLostWrites(questionsPath: string, writes: number): void {
  const path = markPathOf(questionsPath);
  if (!existsSync(path)) return;
  const [, version, count] = LINE.exec(readFileSync(path, "latin1")) ?? [];
  if (Number(version) > FORMATS.questionsSynced)
    throw new NewerFormatError(path, Number(version), FORMATS.questionsSynced);
  if (count === undefined)
    throw corruption(`${path} is damaged, so a loss of accepted values would go unseen`);
  if (writes < Number(count))
    throw corruption(
      `it has lost accepted values: it holds ${writes} of ${Number(count)} synced writes`,
    );
}

/** The mark of an open file of questions. */
export class QuestionMark {
  readonly #file: FileHandle;
  #writes: number;

  private constructor(file: FileHandle, writes: number) {
    this.#file = file;
    this.#writes = writes;
  }

  /** @param writes the file's count, which must be durable */
  static async create(questionsPath: string, writes: number): Promise<QuestionMark> {
    const path = markPathOf(questionsPath);
    await replaceFile(path, lineOf(writes));
    return new QuestionMark(await open(path, "r+"), writes);
  }

  /** Call once that many writes are durable. */
  raiseTo(writes: number): void {
    if (writes <= this.#writes) return;
    writeSync(this.#file.fd, lineOf(writes), 0);
    this.#writes = writes;
  }

  close(): Promise<void> {
    return this.#file.close();
  }
}
