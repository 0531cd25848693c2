// The page's address, which is the URL fragment: `#VIEW?NAME=VALUE&…`. It holds everything that the
// reader has chosen, so that a reload, Back and a shared link show the same.

import { useLayoutEffect, useState } from "preact/hooks";
import { withoutTokens } from "./token.ts";

const VIEWS = ["overview", "questions", "pending", "votes", "consensus", "search"] as const;
export type View = (typeof VIEWS)[number];

/** The parameters of a view: a search's text, a list's filter, and the cursor of its page. */
const LIST_PARAMETERS = ["text", "only", "after"] as const;
/** The dialogs that can be open over a view. Each is a parameter that names the thing shown. */
const DETAILS = ["id", "question", "evidence", "bridge", "deposit", "help"] as const;
/** The parameters of a question's dialog: the value to compare with, a page's cursor, and a row's key. */
const DETAIL_PARAMETERS = ["against", "from", "row"] as const;

export interface Detail {
  readonly kind: (typeof DETAILS)[number];
  readonly name: string;
  readonly against?: string | undefined;
  readonly from?: string | undefined;
  readonly row?: string | undefined;
}

export interface Address {
  readonly view: View;
  readonly text?: string | undefined;
  readonly only?: string | undefined;
  readonly after?: string | undefined;
  readonly detail?: Detail | undefined;
}

/** Reads a URL fragment. An unknown view is the overview, and unknown parameters are ignored. */
export function addressOf(hash: string): Address {
  const [, name, query] = /^#?([^?]*)\??(.*)$/s.exec(hash) ?? [];
  const parameters = new URLSearchParams(query);
  const get = (key: string): string | undefined => parameters.get(key) || undefined;
  const kind = DETAILS.find((one) => get(one) !== undefined);
  return {
    view: VIEWS.find((view) => view === name) ?? "overview",
    text: get("text"),
    only: get("only"),
    after: get("after"),
    detail: kind && {
      kind,
      name: get(kind) ?? "",
      against: get("against"),
      from: get("from"),
      row: get("row"),
    },
  };
}

export function hashOf(address: Address): string {
  const parameters = new URLSearchParams();
  for (const key of LIST_PARAMETERS) if (address[key]) parameters.set(key, address[key]);
  if (address.detail) parameters.set(address.detail.kind, address.detail.name);
  for (const key of DETAIL_PARAMETERS)
    if (address.detail?.[key]) parameters.set(key, address.detail[key]);
  const query = withoutTokens(parameters.toString()).replaceAll("%3A", ":");
  return `#${address.view}${query === "" ? "" : "?"}${query}`;
}

/** The link to the present address with some parts changed. */
export const linkTo = (changes: Partial<Address>): string =>
  hashOf({ ...addressOf(location.hash), ...changes });

/** The link that opens a dialog over the present view. */
export const linkToDetail = (kind: Detail["kind"], name: string): string =>
  linkTo({ detail: { kind, name } });

/**
 * Closes the dialog, and leaves no step behind on which Back would open it again. So it returns to
 * the step from which the dialog was opened, unless a link from elsewhere has opened it.
 */
export function closeDetail(): void {
  const view = linkTo({ detail: undefined });
  // Browsers from before 2026 lack the Navigation API.
  if (typeof navigation === "undefined") return location.replace(view);
  const opener = navigation
    .entries()
    .slice(0, navigation.currentEntry?.index)
    .map(({ key, url }) => ({ key, address: url === null ? null : addressOf(new URL(url).hash) }))
    .findLast(({ address }) => address?.detail === undefined);
  if (opener?.address && hashOf(opener.address) === view) navigation.traverseTo(opener.key);
  else location.replace(view);
}

export function useAddress(): Address {
  const [hash, setHash] = useState(location.hash);
  useLayoutEffect(() => {
    const onChange = (): void => setHash(location.hash);
    addEventListener("hashchange", onChange);
    return () => removeEventListener("hashchange", onChange);
  }, []);
  return addressOf(hash);
}
