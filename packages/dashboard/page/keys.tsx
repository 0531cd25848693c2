import { useLayoutEffect } from "preact/hooks";
import { Dialog } from "./shared/dialog.tsx";
import { Facts } from "./shared/parts.tsx";

const KEYS = [
  ["j, k", "next and previous row"],
  ["Enter", "show the row, or a search's only match"],
  ["Esc", "close a dialog, or end a search"],
  ["/", "search"],
  ["t", "light, dark or the system's theme"],
  ["?", "these keys"],
] as const;

export const KeysHelp = () => (
  <Dialog title="Keys">
    <Facts facts={KEYS.map(([key, what]) => [<kbd>{key}</kbd>, what])} />
  </Dialog>
);

/** Moves the focus by `step` among the rows' links, so that Enter opens the row. */
function focusRow(step: number): void {
  const links = [...document.querySelectorAll<HTMLElement>("main tbody th a")];
  const at = links.findIndex((link) => link === document.activeElement);
  links[Math.max(0, Math.min(links.length - 1, at + step))]?.focus();
}

/** Listens for the page's keys, and for `own`. They do nothing in a field or in a dialog. */
export function useKeys(own: Readonly<Record<string, () => void>>): void {
  useLayoutEffect(() => {
    const actions: typeof own = {
      ...own,
      j: () => focusRow(1),
      k: () => focusRow(-1),
      "/": () => document.getElementById("filter")?.focus(),
    };
    const onKey = (event: KeyboardEvent): void => {
      const hasModifier = event.ctrlKey || event.metaKey || event.altKey;
      const isElsewhere = event.target instanceof HTMLInputElement || document.querySelector("dialog[open]") !== null;
      const action = actions[event.key];
      if (action === undefined || hasModifier || isElsewhere) return;
      event.preventDefault();
      action();
    };
    addEventListener("keydown", onKey);
    return () => removeEventListener("keydown", onKey);
  }, [own]);
}
