import { constants } from "node:fs";
import { open } from "node:fs/promises";
import { type Refusal, refuse } from "@quorate/api";
import { LIST_LIMITS } from "@quorate/core";
import type { Clock } from "@quorate/core/ports";
import type { DocumentPaths, DocumentStore } from "@quorate/platform/journals";

/** Maximum unfinished uploads. Each may have 128 MiB on the disk. */
const UPLOADS_MAX = 32;
/** An upload that gets no part for this long is dropped, in ms. */
const IDLE_MS = 600_000;
/** When the list is full, an upload that has been idle for this long gives way, in ms. */
const ABANDONED_MS = 30_000;

/** The free disk space is checked again after this many bytes, because others use it up too. */
const DISK_CHECK_BYTES = 2 ** 20;

interface Upload {
  readonly draft: DocumentPaths;
  bytes: number;
  usedAtMs: number;
  /** The parts are written one after another, because a repeated one may overtake its original. */
  writing: Promise<unknown>;
}

/** The files that backends are sending, by the id that the sender has chosen. */
export class Uploads {
  readonly #store: DocumentStore;
  readonly #clock: Clock;
  readonly #uploads = new Map<string, Upload>();

  constructor(store: DocumentStore, clock: Clock) {
    this.#store = store;
    this.#clock = clock;
  }

  /**
   * Writes a part, which replaces everything from its offset on.
   * @param length the part's size, if the request states it
   * @returns the upload's size
   */
  async write(
    id: string,
    { offset, length = 0 }: { readonly offset: number; readonly length?: number },
    part: AsyncIterable<Uint8Array>,
  ): Promise<number | Refusal> {
    if (offset + length > LIST_LIMITS.bytesMax) return await this.#refuseAsTooLarge(id);
    await this.#store.openDrafts();
    if (!(await this.#store.hasDiskSpace(length))) return await this.#refuseForDisk(id);
    if (!this.#uploads.has(id) && offset > 0) return incomplete(0, offset);
    const lacksRoom = (): boolean => !this.#uploads.has(id) && this.#uploads.size >= UPLOADS_MAX;
    if (lacksRoom()) await this.dropIdle(ABANDONED_MS);
    if (lacksRoom()) return unavailable(`${UPLOADS_MAX} uploads are unfinished: try again later`);
    const upload = this.#uploads.getOrInsertComputed(id, () => ({
      draft: this.#store.newDraft(),
      bytes: 0,
      usedAtMs: 0,
      writing: Promise.resolve(),
    }));
    upload.usedAtMs = this.#clock.monotonicMs();
    const written = upload.writing.then(() => this.#append(id, upload, offset, part));
    upload.writing = written.catch(() => {});
    return await written;
  }

  /** Ends an upload. The caller must keep or discard the draft. */
  async take(id: string, bytes: number): Promise<DocumentPaths | Refusal> {
    const upload = this.#uploads.get(id);
    if (upload === undefined) return incomplete(0, bytes);
    this.#uploads.delete(id);
    await upload.writing;
    if (upload.bytes === bytes) return upload.draft;
    await this.#store.discard(upload.draft);
    return incomplete(upload.bytes, bytes);
  }

  async dropIdle(idleMs: number = IDLE_MS): Promise<void> {
    for (const [id, { usedAtMs }] of this.#uploads)
      if (this.#clock.monotonicMs() - usedAtMs >= idleMs) await this.#drop(id);
  }

  async #append(
    id: string,
    upload: Upload,
    offset: number,
    part: AsyncIterable<Uint8Array>,
  ): Promise<number | Refusal> {
    if (offset > upload.bytes) return incomplete(upload.bytes, offset);
    const flags = constants.O_WRONLY | constants.O_CREAT | constants.O_APPEND;
    await using file = await open(upload.draft.path, flags, 0o600);
    await file.truncate(offset);
    upload.bytes = offset;
    for await (const chunk of part) {
      if (upload.bytes + chunk.length > LIST_LIMITS.bytesMax)
        return await this.#refuseAsTooLarge(id);
      const isCheckDue = (upload.bytes % DISK_CHECK_BYTES) + chunk.length >= DISK_CHECK_BYTES;
      if (isCheckDue && !(await this.#store.hasDiskSpace(chunk.length)))
        return await this.#refuseForDisk(id);
      await file.appendFile(chunk);
      upload.bytes += chunk.length;
    }
    return upload.bytes;
  }

  async #refuseAsTooLarge(id: string): Promise<Refusal> {
    await this.#drop(id);
    return refuse("DOCUMENT_TOO_LARGE", { bytes: LIST_LIMITS.bytesMax });
  }

  async #refuseForDisk(id: string): Promise<Refusal> {
    await this.#drop(id);
    return unavailable(
      `the disk of ${this.#store.directory} is nearly full: free some space, or give the value without its file`,
    );
  }

  async #drop(id: string): Promise<void> {
    const upload = this.#uploads.get(id);
    this.#uploads.delete(id);
    if (upload !== undefined) await this.#store.discard(upload.draft);
  }
}

const incomplete = (has: number, needs: number): Refusal =>
  refuse("UPLOAD_INCOMPLETE", { has, needs });
const unavailable = (why: string): Refusal => refuse("DOCUMENTS_UNAVAILABLE", { why });
