import { bridgeRowsOf, type TrackedDeposit } from "@quorate/api/internal";
import { render } from "preact";
import { useEffect, useLayoutEffect, useState } from "preact/hooks";
import { Aborts } from "./aborts.tsx";
import { type ApiError, takeLinkedToken, token } from "./api.ts";
import { BridgeDetail, Bridges, idOfRow } from "./bridges.tsx";
import { Consensus, Votes } from "./consensus.tsx";
import { DepositDetail } from "./deposit-detail.tsx";
import { Deposits } from "./deposits.tsx";
import { EvidenceDetail, TransactionDetail } from "./details.tsx";
import { Badge, Dialog, Facts, Icon } from "./parts.tsx";
import { Plots } from "./plots.tsx";
import { Submissions, Submitter, Trustees } from "./sections.tsx";
import { type State, useCluster } from "./state.ts";
import { Verdict } from "./verdict.tsx";
import "./page.css";

const THEMES = ["auto", "light", "dark"] as const;
const THEME_KEY = "quorate-theme";
const KEYS = [
  ["j, k", "next and previous deposit or transaction"],
  ["Enter", "show it"],
  ["Esc", "close"],
  ["/", "search"],
  ["t", "light, dark or the system's theme"],
  ["?", "these keys"],
] as const;

type View = "overview" | "consensus";
type Open =
  | { readonly kind: "tx" | "evidence" | "bridge"; readonly id: string }
  | { readonly kind: "deposit"; readonly deposit: TrackedDeposit }
  | { readonly kind: "keys" };

function Page() {
  const { state, again } = useCluster();
  const [open, setOpen] = useState<Open | null>(null);
  const [theme, nextTheme] = useTheme();
  const view = useView();
  useKeys(open === null, { t: nextTheme, "?": () => setOpen({ kind: "keys" }) });
  const { status, problem, submitter } = state;
  return (
    <>
      <Heading state={state} view={view} theme={theme} onTheme={nextTheme} onKeys={() => setOpen({ kind: "keys" })} />
      <main>
        {problem?.status === 401 ? <TokenForm problem={problem} onToken={again} /> : <Verdict state={state} />}
        {view === "overview" && <Overview state={state} onOpen={setOpen} />}
        {view === "consensus" && status !== null && <Consensus state={state} status={status} onOpen={(kind, id) => setOpen({ kind, id })} />}
        {state.kind === "submitter" && submitter !== null && (
          <>
            <Plots state={state} />
            <Submitter view={submitter} />
            <Submissions
              submissions={submitter.submissions}
              total={Object.values(submitter.status?.counts ?? {}).reduce((sum, n) => sum + n, 0)}
            />
          </>
        )}
      </main>
      {open !== null && <Detail open={open} state={state} onOpen={setOpen} />}
    </>
  );
}

/** The main view. It shows bridges and deposits if the cluster has any, and otherwise votes. */
function Overview({ state, onOpen }: { state: State; onOpen: (open: Open) => void }) {
  const { status, nowMs } = state;
  if (status === null) return null;
  const rows = bridgeRowsOf(status);
  return (
    <>
      {rows.length > 0 && <Bridges rows={rows} state={state} onOpen={(id) => onOpen({ kind: "bridge", id })} />}
      {rows.some(({ tracked }) => tracked !== undefined) ? (
        <Deposits rows={rows} nowMs={nowMs} onOpen={(deposit) => onOpen({ kind: "deposit", deposit })} />
      ) : (
        <>
          <Aborts aborts={status.aborts} onOpen={(id) => onOpen({ kind: "tx", id })} />
          <Votes state={state} status={status} onOpen={(kind, id) => onOpen({ kind, id })} />
          <Trustees state={state} />
        </>
      )}
    </>
  );
}

function Detail({ open, state, onOpen }: { open: Open; state: State; onOpen: (open: Open | null) => void }) {
  const { status } = state;
  const rows = status === null ? [] : bridgeRowsOf(status);
  const close = (): void => onOpen(null);
  if (open.kind === "keys")
    return (
      <Dialog title="Keys" onClose={close}>
        <Facts facts={KEYS.map(([key, what]) => [<kbd>{key}</kbd>, what])} />
      </Dialog>
    );
  if (open.kind === "deposit")
    return <DepositDetail known={open.deposit} rows={rows} state={state} onClose={close} onVotes={(id) => onOpen({ kind: "tx", id })} />;
  if (open.kind === "evidence") return <EvidenceDetail key={open.id} id={open.id} onClose={close} />;
  if (open.kind === "bridge") {
    const row = rows.find((one) => idOfRow(one) === open.id);
    return row === undefined ? null : <BridgeDetail row={row} nowMs={state.nowMs} onClose={close} />;
  }
  return (
    <TransactionDetail
      key={open.id}
      txId={open.id}
      known={state.transactions.find(({ txId }) => txId === open.id)}
      guards={status?.guards ?? []}
      explorerUrl={state.explorerUrl}
      onClose={close}
      onEvidence={(id) => onOpen({ kind: "evidence", id })}
    />
  );
}

/** The current view. It is stored in the URL fragment, so that links and the back button work. */
function useView(): View {
  const [hash, setHash] = useState(location.hash);
  useLayoutEffect(() => {
    const onChange = (): void => setHash(location.hash);
    addEventListener("hashchange", onChange);
    return () => removeEventListener("hashchange", onChange);
  }, []);
  return hash === "#consensus" ? "consensus" : "overview";
}

const selectedRow = (): HTMLElement | null => document.querySelector("tr[data-selected]");

/**
 * Moves the keyboard selection by `step` rows, and focuses the row so that it scrolls into view.
 * The selection is kept in an attribute, because a row loses the focus when the list is reordered.
 */
function selectRow(step: number): void {
  const rows = [...document.querySelectorAll<HTMLElement>("[data-tx], [data-deposit]")];
  const at = rows.findIndex((row) => row === selectedRow());
  const next = rows[Math.max(0, Math.min(rows.length - 1, at + step))];
  for (const row of rows) row.toggleAttribute("data-selected", row === next);
  next?.querySelector("button")?.focus();
}

function useKeys(isOn: boolean, own: Readonly<Record<string, () => void>>): void {
  // Use a layout effect to attach the listener before the next frame, so that a key pressed just
  // after a dialog closes is not lost.
  useLayoutEffect(() => {
    const actions: typeof own = {
      ...own,
      j: () => selectRow(1),
      k: () => selectRow(-1),
      Enter: () => selectedRow()?.click(),
      "/": () => document.getElementById("filter")?.focus(),
    };
    const onKey = (event: KeyboardEvent): void => {
      if (event.ctrlKey || event.metaKey || event.altKey || !isOn) return;
      if (event.target instanceof HTMLInputElement) {
        if (event.key === "Escape") event.target.blur();
        return;
      }
      const action = actions[event.key];
      const isForControl = event.key === "Enter" && event.target !== document.body;
      if (action === undefined || isForControl) return;
      event.preventDefault();
      action();
    };
    window.addEventListener("keydown", onKey);
    return () => window.removeEventListener("keydown", onKey);
  }, [isOn, own]);
}

function Heading(props: { state: State; view: View; theme: string; onTheme: () => void; onKeys: () => void }) {
  const { status, submitter, feed, kind } = props.state;
  const clusterId = status?.clusterId ?? submitter?.status?.clusterId ?? "";
  useEffect(() => {
    document.title = clusterId === "" ? "Quorate" : `${clusterId} · Quorate`;
  }, [clusterId]);
  const what =
    status !== null
      ? `${status.nodeId} · ${status.version}`
      : kind === "submitter"
        ? `submitter · ${submitter?.status?.version ?? "?"}`
        : "";
  return (
    <header class="top">
      <h1>
        Quorate <span>{clusterId}</span>
      </h1>
      {status !== null && (
        <nav aria-label="Views">
          <a href="#overview" aria-current={props.view === "overview" ? "page" : undefined}>Overview</a>
          <a href="#consensus" aria-current={props.view === "consensus" ? "page" : undefined}>Consensus</a>
        </nav>
      )}
      <p>{what}</p>
      <div class="aside">
        <Badge tone={feed === "live" ? "good" : feed === "connecting" ? "quiet" : "bad"}>
          {feed === "live" ? "live" : feed === "connecting" ? "connecting" : "not connected"}
        </Badge>
        {token.get() !== null && (
          <button
            type="button"
            aria-label="Forget token"
            title="Forget token"
            onClick={() => {
              token.forget();
              window.location.reload();
            }}
          >
            <Icon name="leave" />
          </button>
        )}
        <button type="button" onClick={props.onTheme} aria-label={`Theme: ${props.theme}`} title={`Theme: ${props.theme} (t)`}>
          <Icon name="theme" />
        </button>
        <button type="button" onClick={props.onKeys} class="keys" aria-label="Keys" title="Keys (?)">
          ?
        </button>
      </div>
    </header>
  );
}

function TokenForm({ problem, onToken }: { problem: ApiError; onToken: () => void }) {
  const [text, setText] = useState("");
  return (
    <form
      class="token"
      onSubmit={(event) => {
        event.preventDefault();
        token.set(text.trim());
        onToken();
      }}
    >
      <h2>Token</h2>
      <p>{token.get() === null ? "This page needs a token that may read." : problem.message}</p>
      <label>
        Token{" "}
        <input
          type="password"
          autocomplete="off"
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

function useTheme(): readonly [string, () => void] {
  const [theme, setTheme] = useState(() => localStorage.getItem(THEME_KEY) ?? "auto");
  if (theme === "auto") document.documentElement.removeAttribute("data-theme");
  else document.documentElement.dataset["theme"] = theme;
  const next = (): void => {
    const following = THEMES[(THEMES.findIndex((t) => t === theme) + 1) % THEMES.length] ?? "auto";
    localStorage.setItem(THEME_KEY, following);
    setTheme(following);
  };
  return [theme, next];
}

takeLinkedToken();
addEventListener("hashchange", () => {
  if (takeLinkedToken()) location.reload();
});
const root = document.getElementById("page");
if (root !== null) render(<Page />, root);
