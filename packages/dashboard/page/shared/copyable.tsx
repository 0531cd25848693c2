import { useRef, useState } from "preact/hooks";

/** How long the button says that it has copied, in ms. */
const CONFIRM_MS = 1_500;

/** A command, a hash or an address. A line breaks between its words, and not at a flag's hyphens. */
export const Code = ({ text }: { text: string }) => (
  <code>{text.split(/( )/).map((part, at) => (part.includes("-") ? <span key={at} class="word">{part}</span> : part))}</code>
);

/** Shows a hash, an address or a value whole, with a button that copies it. */
export function Copyable({ text, href }: { text: string; href?: string | undefined }) {
  const element = useRef<HTMLElement>(null);
  const [label, setLabel] = useState("Copy");
  const copy = async (): Promise<void> => {
    try {
      await navigator.clipboard.writeText(text);
      setLabel("Copied");
    } catch {
      // A page without TLS has no clipboard.
      if (element.current !== null) getSelection()?.selectAllChildren(element.current);
      setLabel("Selected");
    }
    setTimeout(() => setLabel("Copy"), CONFIRM_MS);
  };
  const code = <span ref={element}><Code text={text} /></span>;
  return (
    <span class="copyable">
      {href === undefined ? code : <a href={href} target="_blank" rel="noreferrer noopener">{code}</a>}
      <button type="button" onClick={() => void copy()}>{label}</button>
    </span>
  );
}

/** A chain transaction's hash, which links to the block explorer if the node names one. */
export function ChainTransaction({ hash, explorerUrl }: { hash: string; explorerUrl: string | null }) {
  return <Copyable text={hash} href={explorerUrl === null ? undefined : `${explorerUrl}/tx/${hash}`} />;
}

/** Abbreviates a long text in a table. The middle is only hidden, so a copy has the whole text. */
export function Abbreviated({ text, ends = 6 }: { text: string; ends?: number }) {
  if (text.length <= 2 * ends + 1) return <span class="hex">{text}</span>;
  return (
    <span class="hex" title={text}>
      {text.slice(0, ends)}<span class="middle">{text.slice(ends, -ends)}</span>{text.slice(-ends)}
    </span>
  );
}
