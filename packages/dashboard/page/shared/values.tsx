import { valueInFull } from "@quorate/api/internal";
import { Abbreviated } from "./copyable.tsx";

/** Whether a value is so large that it is shown as a hash. */
export const isHash = (value: string): boolean => valueInFull(value).startsWith("0x");

/** A value in a list of ids. A hash is abbreviated. An amount never is, because two may differ in any digit. */
export function ShortValue({ value }: { value: string }) {
  return isHash(value) ? <Abbreviated text={valueInFull(value)} ends={8} /> : <WholeValue value={value} />;
}

/**
 * A value that the reader compares with others, so nothing is left out.
 * @param unlike the value from which the differing digits are marked
 */
export function WholeValue({ value, unlike = value }: { value: string; unlike?: string | undefined }) {
  return <Marked text={valueInFull(value)} unlike={valueInFull(unlike)} />;
}

/** A number or a hash, with a mark from its first to its last character that differs from `unlike`. */
export function Marked({ text, unlike = text }: { text: string; unlike?: string | undefined }) {
  const differs = Array.from({ length: text.length }, (_, at) => text.length !== unlike.length || text[at] !== unlike[at]);
  const start = differs.indexOf(true);
  const end = differs.lastIndexOf(true) + 1;
  // No phone has room for a number beyond 128 bits.
  const mayWrap = text.length > 40;
  // Two unrelated hashes differ everywhere, so a mark would point at nothing.
  const hasMark = start >= 0 && !(mayWrap && end - start > text.length / 2);
  return (
    <span class={`value ${mayWrap ? "long" : ""}`}>
      {hasMark ? <>{text.slice(0, start)}<mark>{text.slice(start, end)}</mark>{text.slice(end)}</> : text}
    </span>
  );
}
