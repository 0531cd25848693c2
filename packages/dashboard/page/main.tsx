import type { NodeStatus } from "@quorate/api";
import { render } from "preact";
import { useEffect, useLayoutEffect, useMemo, useState } from "preact/hooks";
import { type ApiError, takeLinkedToken, token } from "./api.ts";
import { Cluster } from "./cluster.tsx";
import { EvidenceDetail, TransactionDetail } from "./details.tsx";
import { clockTime } from "./format.ts";
import { Guards } from "./guards.tsx";
import { checkInWords, outcomeOf, valueInFull } from "./meaning.ts";
import { Badge, Dialog, Facts, Section, Tile } from "./parts.tsx";
import { Plots } from "./plots.tsx";
import { Routes } from "./routes.tsx";
import { Bans, Submissions, Submitter, Transactions, Trustees } from "./sections.tsx";
import { onTheWay, type State, useCluster } from "./state.ts";
import "./page.css";

const THEMES = ["auto", "light", "dark"] as const;
const THEME_KEY = "quorate-theme";
const KEYS = [
  ["j, k", "next and previous transaction"],
  ["Enter", "show it"],
  ["Esc", "close"],
  ["/", "filter"],
  ["t", "light, dark or the system's theme"],
  ["?", "these keys"],
] as const;

type Open = { readonly kind: "tx" | "evidence"; readonly id: string } | { readonly kind: "keys" };

function Page() {
  const { state, again } = useCluster();
  const [filter, setFilter] = useState("");
  const [selectedId, setSelectedId] = useState<string>();
  const [open, setOpen] = useState<Open | null>(null);
  const [theme, nextTheme] = useTheme();
  const guards = state.status?.guards;
  const shown = useMemo(() => {
    const wanted = filter.trim().toLowerCase();
    const texts = (tx: State["transactions"][number]): string =>
      `${tx.txId} ${tx.status} ${outcomeOf(tx, guards).label} ${tx.value ?? ""} ${valueInFull(tx.value ?? "")}`.toLowerCase();
    return wanted === "" ? state.transactions : state.transactions.filter((tx) => texts(tx).includes(wanted));
  }, [filter, state.transactions, guards]);
  const selected = shown.findIndex(({ txId }) => txId === selectedId);

  // At once, not after the next frame: a key that comes right after a dialog closes is meant for the page.
  useLayoutEffect(() => {
    // The focus goes along, so that Enter opens it and the row scrolls into sight.
    const select = (wanted: number): void => {
      const rows = document.querySelectorAll<HTMLElement>("[data-tx] button");
      const index = Math.max(0, Math.min(rows.length - 1, wanted));
      rows[index]?.focus();
      setSelectedId(shown[index]?.txId);
    };
    const onKey = (event: KeyboardEvent): void => {
      if (event.ctrlKey || event.metaKey || event.altKey || open !== null) return;
      const typing = event.target instanceof HTMLInputElement;
      if (typing) {
        if (event.key === "Escape") event.target.blur();
        return;
      }
      if (event.key === "j") select(selected + 1);
      else if (event.key === "k") select(selected - 1);
      // A row that moves loses the focus.
      else if (event.key === "Enter" && event.target === document.body && selectedId !== undefined) {
        event.preventDefault();
        setOpen({ kind: "tx", id: selectedId });
      } else if (event.key === "/") {
        event.preventDefault();
        document.getElementById("filter")?.focus();
      } else if (event.key === "t") nextTheme();
      else if (event.key === "?") setOpen({ kind: "keys" });
    };
    window.addEventListener("keydown", onKey);
    return () => window.removeEventListener("keydown", onKey);
  }, [shown, selected, selectedId, open, nextTheme]);

  const { status, problem, submitter } = state;
  const needsToken = problem !== null && problem.status === 401;
  const close = (): void => setOpen(null);
  return (
    <>
      <Heading state={state} theme={theme} onTheme={nextTheme} onKeys={() => setOpen({ kind: "keys" })} />
      <main>
        {needsToken ? <TokenForm problem={problem} onToken={again} /> : <Banner state={state} />}
        <Attention state={state} />
        {status !== null && <Tiles state={state} />}
        <Guards state={state} />
        <Plots state={state} />
        <Trustees state={state} />
        <Routes status={state.status} />
        {status !== null && (
          <div class="columns">
            <div>
              <Transactions
                transactions={shown.slice(0, 50)}
                guards={guards ?? []}
                totalNodes={status.totalNodes}
                filter={filter}
                selected={selected}
                onFilter={setFilter}
                onOpen={(id) => setOpen({ kind: "tx", id })}
              />
            </div>
            <div>
              <Cluster status={status} />
              <Bans bans={state.bans} isBlind={isBlind(state)} onEvidence={(id) => setOpen({ kind: "evidence", id })} />
              {submitter !== null && <Submitter view={submitter} />}
            </div>
          </div>
        )}
        {state.kind === "submitter" && submitter !== null && (
          <>
            <Submitter view={submitter} />
            <Submissions
              submissions={submitter.submissions}
              total={Object.values(submitter.status?.counts ?? {}).reduce((sum, n) => sum + n, 0)}
            />
          </>
        )}
      </main>
      {open?.kind === "tx" && (
        <TransactionDetail
          key={open.id}
          txId={open.id}
          known={state.transactions.find(({ txId }) => txId === open.id)}
          guards={guards ?? []}
          explorerUrl={state.explorerUrl}
          onClose={close}
          onEvidence={(id) => setOpen({ kind: "evidence", id })}
        />
      )}
      {open?.kind === "evidence" && <EvidenceDetail key={open.id} id={open.id} onClose={close} />}
      {open?.kind === "keys" && (
        <Dialog title="Keys" onClose={close}>
          <Facts facts={KEYS.map(([key, what]) => [<kbd>{key}</kbd>, what])} />
        </Dialog>
      )}
    </>
  );
}

function Heading(props: { state: State; theme: string; onTheme: () => void; onKeys: () => void }) {
  const { status, submitter, feed, kind } = props.state;
  const clusterId = status?.clusterId ?? submitter?.status?.clusterId ?? "";
  useEffect(() => {
    document.title = clusterId === "" ? "Quorate" : `${clusterId} · Quorate`;
  }, [clusterId]);
  const what =
    status !== null
      ? `${status.nodeId} · epoch ${status.epoch} · version ${status.version}`
      : kind === "submitter"
        ? `submitter · version ${submitter?.status?.version ?? "?"}`
        : "";
  return (
    <header class="top">
      <h1>
        Quorate <span>{clusterId}</span>
      </h1>
      <p>{what}</p>
      <div class="aside">
        <Badge tone={feed === "live" ? "good" : feed === "connecting" ? "quiet" : "bad"}>
          {feed === "live" ? "live" : feed === "connecting" ? "connecting" : "not connected"}
        </Badge>
        {token.get() !== null && (
          <button
            type="button"
            onClick={() => {
              token.forget();
              window.location.reload();
            }}
          >
            Forget token
          </button>
        )}
        <button type="button" onClick={props.onTheme} title="Theme (t)">
          {props.theme}
        </button>
        <button type="button" onClick={props.onKeys} aria-label="Keys" title="Keys (?)">
          ?
        </button>
      </div>
    </header>
  );
}

/** Why no work may be sent here. */
function Banner({ state }: { state: State }) {
  const { status, problem, kind } = state;
  if (problem !== null)
    return (
      <div class="banner" role="alert">
        <strong>No answer</strong>
        <p>
          {problem.status === 0
            ? `This ${kind === "submitter" ? "submitter" : "node"} does not answer. What is shown is what it last said.`
            : problem.message}
        </p>
      </div>
    );
  if (status === null || status.ready) return null;
  return (
    <div class="banner" role="alert" id="not-ready">
      <strong>{status.nodeId} is not ready</strong>
      <ul>
        {status.checks
          .filter(({ ok }) => !ok)
          .map((check) => (
            <li key={check.name}>
              <b>{check.name}</b>: {checkInWords(check)}
            </li>
          ))}
      </ul>
    </div>
  );
}

/** What an alert would ring for, without Prometheus and at once. */
function Attention({ state }: { state: State }) {
  if (state.problems.length === 0) return null;
  return (
    <Section id="attention" title="Needs attention" aside="as far as this process sees; alerts know more">
      <ul class="conditions">
        {state.problems.map(({ alert, severity, cause, remedy, since }) => (
          <li key={cause}>
            <a href={`runbooks#${alert}`} class={`badge ${severity === "critical" ? "bad" : "warn"}`}>{alert}</a>{" "}
            <b>{cause}</b>
            {since !== null && `, since ${clockTime(since)}`}. <span class="remedy">{remedy}</span>
          </li>
        ))}
      </ul>
    </Section>
  );
}

/** Without etcd a node knows only what it saw before. */
const isBlind = ({ status }: State): boolean => status?.checks.some(({ name, ok }) => name === "etcd" && !ok) ?? true;

function Tiles({ state }: { state: State }) {
  const { status, bans } = state;
  if (status === null) return null;
  const fit = status.trustees.filter((t) => t.online && !t.banned && !t.absence).length;
  const spare = fit - status.threshold;
  const known = (count: number) => (count === 0 && isBlind(state) ? "–" : count);
  return (
    <dl class="tiles">
      <Tile
        label="Trustees that vote"
        value={`${fit} of ${status.totalNodes}`}
        note={isBlind(state) ? "as last seen in etcd" : spare < 0 ? `${-spare} too few for a decision` : `${status.threshold} needed, ${spare} to spare`}
        tone={spare < 0 ? "bad" : spare === 0 || isBlind(state) ? "warn" : "good"}
      />
      {status.log && <LogTile log={status.log} />}
      <Tile label="Awaiting a vote or their deadline" value={known(status.openTransactions)} note={`votes not recorded yet: ${status.pendingVotes}`} />
      <Tile label="Bans" value={known(bans.length)} tone={bans.length > 0 ? "bad" : isBlind(state) ? "warn" : "good"} />
      <OnChainTile state={state} />
    </dl>
  );
}

function LogTile({ log }: { log: NonNullable<NodeStatus["log"]> }) {
  const spare = log.signing - log.needed;
  const note = spare < 0 ? `${-spare} too few nodes for the next` : `${log.needed} nodes needed, ${spare} to spare`;
  return <Tile label="Final block" value={log.height} note={note} tone={spare < 0 ? "bad" : spare === 0 ? "warn" : "good"} />;
}

function OnChainTile({ state }: { state: State }) {
  const { status, submitter, transactions } = state;
  if (status?.log) {
    const isFailing = status.checks.some(({ name, ok }) => (name === "delivery" || name === "account") && !ok);
    return <Tile label="On the way to the chain" value={status.log.undelivered} note={isFailing ? "this node fails to deliver" : "the trustees deliver them"} tone={isFailing ? "bad" : "quiet"} />;
  }
  if (submitter === null) {
    const confirmed = transactions.filter((tx) => tx.status === "CONFIRMED").length;
    return <Tile label="On chain" value={confirmed} note={`of the newest ${transactions.length} in memory; no submitter is configured here`} tone="quiet" />;
  }
  const counts = submitter.status?.counts ?? null;
  if (counts === null) return <Tile label="On chain" value="–" note="unknown: the submitter does not tell" tone="bad" />;
  const isReady = submitter.status?.checks.every(({ ok, advisory }) => ok || advisory);
  const note =
    counts.QUARANTINED > 0
      ? `${counts.QUARANTINED} quarantined`
      : `${onTheWay(counts)} on the way${isReady ? "" : ", and the submitter is not ready"}`;
  return <Tile label="On chain" value={counts.FINALIZED} note={note} tone={counts.QUARANTINED > 0 || !isReady ? "bad" : "quiet"} />;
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
