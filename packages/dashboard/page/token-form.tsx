import { useState } from "preact/hooks";
import { token, tokenIn } from "./shared/token.ts";

/** Why the page asks for a token. */
export type TokenNeed = "missing" | "wrong" | "revoked";

const REASONS: Readonly<Record<TokenNeed | "malformed", string>> = {
  missing: "This page needs a token that may read.",
  wrong: "Wrong token: it is not known here. It may belong to another node, or have been revoked.",
  revoked: "This page's token has been revoked, so the page has stopped. Enter another token to go on.",
  malformed: "That is not a token. Paste the token alone, or a link that ends in #token=…",
};

export function TokenForm({ need, onToken }: { need: TokenNeed; onToken: () => void }) {
  const [text, setText] = useState("");
  const [isMalformed, setMalformed] = useState(false);
  const reason = isMalformed ? "malformed" : need;
  return (
    <form
      class="token"
      onSubmit={(event) => {
        event.preventDefault();
        const pasted = tokenIn(text);
        setMalformed(pasted === null);
        if (pasted === null) return;
        token.set(pasted);
        onToken();
      }}
    >
      <h2>Token</h2>
      <p class={reason === "missing" ? "" : "bad"} role="alert">{REASONS[reason]}</p>
      <label>
        Token{" "}
        <input
          type="password"
          autocomplete="off"
          ref={focusOnce}
          value={text}
          onInput={(event) => setText(event.currentTarget.value)}
        />
      </label>
      {!isSecureContext && (
        <label>
          <input type="checkbox" required /> This page has no TLS, so the token will cross the network in plain text. I trust that network.
        </label>
      )}
      <button type="submit">Use it in this tab</button>
      <p class="note">
        One is in <code>read.token</code>, in the directory of this node or submitter.
      </p>
    </form>
  );
}

const focusOnce = (field: HTMLElement | null): void => field?.focus();
