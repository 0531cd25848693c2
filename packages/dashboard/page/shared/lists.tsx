import { type Address, linkTo } from "./address.ts";
import type { ApiError } from "./api.ts";
import type { Polled } from "./use-polled.ts";

/** Says why a list or a dialog shows nothing yet, or nothing current. */
export function Progress({ polled, what }: { polled: Polled<unknown>; what: string }) {
  if (polled.failure !== null) return <Failure failure={polled.failure} what={what} />;
  return polled.answer === null ? <p class="empty">Loading…</p> : null;
}

export function Failure({ failure, what }: { failure: ApiError | null; what: string }) {
  if (failure === null) return null;
  return <p class="empty bad" role="alert">The page can't read {what}: {failure.message}</p>;
}

/**
 * The links that filter a list.
 * @param choices maps each label to its value of the address's `only`
 */
export function Filters({ address, choices }: { address: Address; choices: Readonly<Record<string, string | undefined>> }) {
  return (
    <div class="switch">
      {Object.entries(choices).map(([label, only]) => (
        <a key={label} href={linkTo({ only, after: undefined, detail: undefined })} aria-current={only === address.only ? "true" : undefined}>
          {label}
        </a>
      ))}
    </div>
  );
}

/** The links that page through a list. The browser's Back leads to the previous page. */
export function Pages({ address, next, what }: { address: Address; next: string | null | undefined; what: string }) {
  if (address.after === undefined && !next) return null;
  return (
    <nav class="pages" aria-label={`Pages of ${what}`} onClick={({ currentTarget }) => currentTarget.closest("section")?.scrollIntoView()}>
      {address.after !== undefined && <a class="button" href={linkTo({ after: undefined })}>First page</a>}
      {next && <a class="button" href={linkTo({ after: next })}>Next page</a>}
    </nav>
  );
}
