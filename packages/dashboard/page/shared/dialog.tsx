import type { ComponentChildren } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import { closeDetail } from "./address.ts";

/**
 * Shows the detail that the address names. It is a native modal dialog, so the browser traps the
 * focus, and returns it to the link that opened the dialog.
 */
export function Dialog({ title, children }: { title: string; children: ComponentChildren }) {
  const element = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => {
    const dialog = element.current;
    dialog?.showModal();
    // Removing an open dialog would drop the focus.
    return () => dialog?.close();
  }, []);
  return (
    <dialog
      ref={element}
      onClose={() => element.current?.isConnected && closeDetail()}
      onClick={(event) => event.target === element.current && closeDetail()}
      aria-labelledby="dialog-title"
    >
      <div class="dialog">
        <header>
          <h2 id="dialog-title">{title}</h2>
          <button type="button" onClick={closeDetail} aria-label="Close">✕</button>
        </header>
        {children}
      </div>
    </dialog>
  );
}
