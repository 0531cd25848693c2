// Runs the project's own bytecode, synchronously and without a child process. It knows the
// instructions that those contracts use, and throws at any other. Gas is approximate.

import { type Hex, keccak256 } from "viem";
import { signerOf } from "./transaction.ts";

/** All accounts. Storage is keyed by address and slot. */
export class Accounts {
  readonly balances: Map<string, bigint>;
  readonly nonces: Map<string, number>;
  readonly codes: Map<string, Buffer>;
  readonly storage: Map<string, bigint>;

  constructor(original?: Accounts) {
    this.balances = new Map(original?.balances);
    this.nonces = new Map(original?.nonces);
    this.codes = new Map(original?.codes);
    this.storage = new Map(original?.storage);
  }

  balanceOf(address: string): bigint {
    return this.balances.get(address) ?? 0n;
  }

  credit(address: string, wei: bigint): void {
    this.balances.set(address, this.balanceOf(address) + wei);
  }
}

export interface Log {
  readonly address: string;
  readonly topics: readonly Hex[];
  readonly data: Hex;
}

export interface Message {
  readonly from: string;
  readonly to: string;
  readonly value: bigint;
  readonly data: Buffer;
  /** Runs in place of the code of `to`: that of a creation. */
  readonly code?: Buffer;
}

export interface Outcome {
  readonly isOk: boolean;
  readonly output: Buffer;
}

const NOTHING = Buffer.alloc(0);
const ECRECOVER = `0x${"1".padStart(40, "0")}`;
const WORD_MASK = 2n ** 256n - 1n;
const MEMORY_BYTES_FIRST = 2_048;
const GAS = { step: 3.7, cold: 2_100, warm: 100, fill: 20_000, change: 2_900, ecrecover: 3_000 };

export const wordOf = (value: bigint | number): Hex => `0x${value.toString(16).padStart(64, "0")}`;
export const bytesOf = (hex: string): Buffer => Buffer.from(hex.slice(2), "hex");
export const hexOf = (bytes: Buffer): Hex => `0x${bytes.toString("hex")}`;
const addressOf = (word: bigint): string => `0x${wordOf(word).slice(-40)}`;
const signed = (word: bigint): bigint => BigInt.asIntN(256, word);
const bit = (holds: boolean): bigint => (holds ? 1n : 0n);

/** Reads beyond the end are zeros. */
function slice(bytes: Buffer, start: number, length: number): Buffer {
  if (start + length <= bytes.length) return bytes.subarray(start, start + length);
  return Buffer.concat([bytes.subarray(start)], length);
}

const wordAt = (bytes: Buffer, start: number): bigint => BigInt(hexOf(slice(bytes, start, 32)));

/** The instructions that take two words and give one, by opcode. */
const ARITHMETIC: Readonly<Record<number, (a: bigint, b: bigint) => bigint>> = {
  0x01: (a, b) => (a + b) & WORD_MASK,
  0x02: (a, b) => (a * b) & WORD_MASK,
  0x03: (a, b) => (a - b) & WORD_MASK,
  0x04: (a, b) => (b === 0n ? 0n : a / b),
  0x06: (a, b) => (b === 0n ? 0n : a % b),
  0x0a: (a, b) => (a ** b) & WORD_MASK,
  0x10: (a, b) => bit(a < b),
  0x11: (a, b) => bit(a > b),
  0x12: (a, b) => bit(signed(a) < signed(b)),
  0x13: (a, b) => bit(signed(a) > signed(b)),
  0x14: (a, b) => bit(a === b),
  0x16: (a, b) => a & b,
  0x17: (a, b) => a | b,
  0x18: (a, b) => a ^ b,
  0x1a: (a, b) => (a < 32n ? (b >> (248n - 8n * a)) & 0xffn : 0n),
  0x1b: (a, b) => (a < 256n ? (b << a) & WORD_MASK : 0n),
  0x1c: (a, b) => b >> a,
};

/** The operands of each code's PUSH instructions, by place. To decode them takes most of the time. */
const operands = new WeakMap<Buffer, bigint[]>();

/** One transaction or simulated call. It changes the accounts that it is given, also when it fails. */
export class Execution {
  readonly logs: Log[] = [];
  /** The storage keys that were zero, and are no longer. */
  readonly filled: string[] = [];
  gasUsed = 0;
  readonly #accounts: Accounts;
  readonly #block: { readonly chainId: number; readonly number: number; readonly time: number };
  readonly #warm = new Set<string>();

  constructor(accounts: Accounts, block: { chainId: number; number: number; time: number }) {
    this.#accounts = accounts;
    this.#block = block;
  }

  /** The contracts fail whenever a call of theirs does, so only the caller undoes changes. */
  call(message: Message): Outcome {
    const { from, to, value, data } = message;
    if (this.#accounts.balanceOf(from) < value) return { isOk: false, output: NOTHING };
    if (value > 0n) {
      this.#accounts.credit(from, -value);
      this.#accounts.credit(to, value);
    }
    if (to === ECRECOVER) {
      this.gasUsed += GAS.ecrecover;
      const signer = signerOf(
        slice(data, 0, 32),
        wordAt(data, 64),
        wordAt(data, 96),
        wordAt(data, 32),
      );
      return { isOk: true, output: signer === null ? NOTHING : bytesOf(wordOf(BigInt(signer))) };
    }
    return this.#run(message.code ?? this.#accounts.codes.get(to) ?? NOTHING, message);
  }

  #touch(key: string): void {
    this.gasUsed += this.#warm.has(key) ? GAS.warm : GAS.cold;
    this.#warm.add(key);
  }

  #load(key: string): bigint {
    this.#touch(key);
    return this.#accounts.storage.get(key) ?? 0n;
  }

  #store(key: string, value: bigint): void {
    const old = this.#load(key);
    if (old === value) return;
    this.#accounts.storage.set(key, value);
    if (this.filled.includes(key)) return;
    if (old === 0n) this.filled.push(key);
    this.gasUsed += old === 0n ? GAS.fill : GAS.change;
  }

  #run(code: Buffer, { from, to, value, data }: Message): Outcome {
    const pushed = operands.get(code) ?? [];
    operands.set(code, pushed);
    const stack: bigint[] = [];
    let memory = Buffer.alloc(MEMORY_BYTES_FIRST);
    let returned: Buffer = NOTHING;
    const pop = (): bigint => stack.pop()!;
    const popNumber = (): number => Number(stack.pop());
    const push = (word: bigint | number | string): void => void stack.push(BigInt(word));
    const region = (start: number, length: number): Buffer => {
      if (length > 0 && start + length > memory.length)
        memory = Buffer.concat([memory], 2 * (start + length));
      return memory.subarray(start, start + length);
    };
    const popRegion = (): Buffer => region(popNumber(), popNumber());
    const copyFrom = (source: Buffer): void => {
      const target = popNumber();
      const bytes = slice(source, popNumber(), popNumber());
      bytes.copy(region(target, bytes.length));
    };
    const callOut = (hasValue: boolean): void => {
      pop();
      const callee = addressOf(pop());
      const wei = hasValue ? pop() : 0n;
      this.#touch(callee);
      if (wei > 0n) this.gasUsed += this.#accounts.balanceOf(callee) === 0n ? 31_700 : 6_700;
      const { isOk, output } = this.call({ from: to, to: callee, value: wei, data: popRegion() });
      returned = output;
      output.copy(popRegion());
      push(bit(isOk));
    };

    /** The remaining instructions that neither jump nor end, by opcode. */
    const others: Readonly<Record<number, () => unknown>> = {
      0x15: () => push(bit(pop() === 0n)),
      0x19: () => push(pop() ^ WORD_MASK),
      0x20: () => push(keccak256(popRegion())),
      0x30: () => push(to),
      0x33: () => push(from),
      0x34: () => push(value),
      0x35: () => push(wordAt(data, popNumber())),
      0x36: () => push(data.length),
      0x37: () => copyFrom(data),
      0x38: () => push(code.length),
      0x39: () => copyFrom(code),
      0x3b: () => push(this.#accounts.codes.get(addressOf(pop()))?.length ?? 0),
      0x3d: () => push(returned.length),
      0x3e: () => copyFrom(returned),
      0x42: () => push(this.#block.time),
      0x43: () => push(this.#block.number),
      0x46: () => push(this.#block.chainId),
      0x50: pop,
      0x51: () => push(wordAt(memory, popNumber())),
      0x52: () => region(popNumber(), 32).write(wordOf(pop()).slice(2), "hex"),
      0x53: () => region(popNumber(), 1).fill(Number(pop() & 0xffn)),
      0x54: () => push(this.#load(`${to} ${pop()}`)),
      0x55: () => this.#store(`${to} ${pop()}`, pop()),
      0x5a: () => push(2 ** 32),
      0x5b: () => {},
      0x5e: () => copyFrom(memory),
      0x5f: () => push(0n),
      0xf1: () => callOut(true),
      0xfa: () => callOut(false),
    };

    for (let place = 0; ; place++) {
      const op = code[place] ?? 0;
      const top = stack.length - 1;
      this.gasUsed += GAS.step;
      if (op >= 0x60 && op <= 0x7f) {
        const length = op - 0x5f;
        stack.push((pushed[place] ??= BigInt(hexOf(slice(code, place + 1, length)))));
        place += length;
      } else if (op >= 0x80 && op <= 0x8f) stack.push(stack[top - (op - 0x80)]!);
      else if (op >= 0x90 && op <= 0x9f) {
        const other = top - (op - 0x8f);
        [stack[top], stack[other]] = [stack[other]!, stack[top]!];
      } else if (op === 0x56 || op === 0x57) {
        const target = popNumber();
        if (op === 0x56 || pop() !== 0n) place = target;
      } else if (op >= 0xa0 && op <= 0xa4) {
        const bytes = popRegion();
        const topics = Array.from({ length: op - 0xa0 }, () => wordOf(pop()));
        this.logs.push({ address: to, topics, data: hexOf(bytes) });
        this.gasUsed += 375 * (1 + topics.length) + 8 * bytes.length;
      } else if (op === 0x00) return { isOk: true, output: NOTHING };
      else if (op === 0xf3 || op === 0xfd) return { isOk: op === 0xf3, output: popRegion() };
      else if (op in ARITHMETIC) stack.push(ARITHMETIC[op]!(pop(), pop()));
      else if (op in others) others[op]!();
      else throw new Error(`the matrix's EVM lacks the instruction 0x${op.toString(16)}: add it`);
    }
  }
}
