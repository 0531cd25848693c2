import { useEffect, useRef, useState } from "preact/hooks";
import { type Address, hashOf } from "./shared/address.ts";
import { Icon } from "./shared/parts.tsx";
import { withoutTokens } from "./shared/token.ts";

/** The pause between the last keystroke and the search, in ms. */
const TYPING_MS = 200;
/** The node's limit on a search's text. */
const SEARCH_CHARS_MAX = 200;

/** The field that leads to the view of a search. Its text is part of the address. */
export function SearchBox({ address, hint, onEnter }: { address: Address; hint: string; onEnter: (text: string) => void }) {
  const searched = address.view === "search" ? (address.text ?? "") : "";
  const [text, setText] = useState(searched);
  /** The text that this field has last put into the address. */
  const sent = useRef(searched);
  const timer = useRef(0);
  /** The view in which the search began, and to which its end returns. */
  const origin = useRef<Address>({ view: "overview" });
  if (address.view !== "search") origin.current = { ...address, detail: undefined };
  // Back, or a link, changes the text. The field's own search must not undo later keystrokes.
  useEffect(() => {
    if (searched !== sent.current) setText(searched);
    sent.current = searched;
  }, [searched]);

  const search = (typed: string): void => {
    clearTimeout(timer.current);
    // A token that is pasted here by mistake must not reach a URL, which a proxy would log.
    const wanted = withoutTokens(typed.replaceAll(/\p{C}/gu, "")).trim();
    if (wanted === sent.current) return;
    sent.current = wanted;
    const hash = hashOf(wanted === "" ? origin.current : { view: "search", text: wanted });
    // One search is one step of the browser's history, however many keys it takes.
    if (location.hash.startsWith("#search")) location.replace(hash);
    else location.assign(hash);
  };
  const clear = (field: HTMLElement): void => {
    setText("");
    search("");
    field.blur();
  };
  return (
    <form
      class="search"
      role="search"
      onSubmit={(event) => {
        event.preventDefault();
        search(text);
        onEnter(sent.current);
      }}
    >
      <Icon name="search" />
      <input
        id="filter"
        type="search"
        autocomplete="off"
        spellcheck={false}
        maxLength={SEARCH_CHARS_MAX}
        placeholder={hint}
        aria-label={`Search: ${hint}`}
        value={text}
        onInput={({ currentTarget: { value } }) => {
          setText(value);
          clearTimeout(timer.current);
          timer.current = window.setTimeout(() => search(value), TYPING_MS);
        }}
        onKeyDown={(event) => event.key === "Escape" && clear(event.currentTarget)}
      />
    </form>
  );
}
