const STEP_BYTES = 1024 * 1024;

/**
 * A buffer that grows without a copy, and returns its memory when it is disposed. Left to the
 * garbage collector, a list's rows would still be in memory while its tree is built.
 */
export class GrowingBytes implements Disposable {
  readonly #memory: ArrayBuffer;
  /** Replaced by each growth. */
  bytes: Buffer = Buffer.alloc(0);

  constructor(bytesMax: number) {
    this.#memory = new ArrayBuffer(0, { maxByteLength: bytesMax + STEP_BYTES });
  }

  /** Makes `bytes` at least this long. */
  reserve(size: number): void {
    if (size <= this.bytes.length) return;
    this.#memory.resize(Math.ceil(size / STEP_BYTES) * STEP_BYTES);
    this.bytes = Buffer.from(this.#memory, 0, this.#memory.byteLength);
  }

  /** Compares two ranges of the same length. It is faster than `Buffer.compare` for short ones. */
  compare(aAt: number, bAt: number, length: number): number {
    const { bytes } = this;
    for (let at = 0; at < length; at++) {
      const difference = (bytes[aAt + at] ?? 0) - (bytes[bAt + at] ?? 0);
      if (difference !== 0) return difference;
    }
    return 0;
  }

  [Symbol.dispose](): void {
    this.bytes = Buffer.alloc(0);
    this.#memory.resize(0);
  }
}
