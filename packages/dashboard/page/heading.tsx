import type { NodeStatus, SubmitterStatusView } from "@quorate/api";
import { useEffect, useState } from "preact/hooks";
import { useKeys } from "./keys.tsx";
import { hashOf, linkToDetail, type View } from "./shared/address.ts";
import { Badge, Icon } from "./shared/parts.tsx";
import { token } from "./shared/token.ts";
import type { Polled } from "./shared/use-polled.ts";

const THEMES = ["auto", "light", "dark"] as const;
const THEME_KEY = "quorate-theme";
const TABS = [
  ["overview", "Overview"],
  ["questions", "Questions"],
  ["pending", "Pending"],
  ["votes", "Votes"],
  ["consensus", "Consensus"],
] as const;

export function Heading({ polled, view, onForget }: { polled: Polled<NodeStatus | SubmitterStatusView>; view: View; onForget: () => void }) {
  const status = polled.answer;
  const [theme, nextTheme] = useTheme();
  const showKeys = (): void => location.assign(linkToDetail("help", "keys"));
  useKeys({ t: nextTheme, "?": showKeys });
  const clusterId = status?.clusterId ?? "";
  useEffect(() => {
    document.title = clusterId === "" ? "Quorate" : `${clusterId} · Quorate`;
  }, [clusterId]);
  const nodeId = status !== null && "nodeId" in status ? status.nodeId : null;
  return (
    <header class="top">
      <h1>Quorate <span>{clusterId}</span></h1>
      {nodeId !== null && (
        <nav aria-label="Views">
          {TABS.map(([tab, label]) => <a key={tab} href={hashOf({ view: tab })} aria-current={tab === view ? "page" : undefined}>{label}</a>)}
        </nav>
      )}
      <p>{status && `${nodeId ?? "submitter"} · ${status.version}`}</p>
      <div class="aside">
        <Connection polled={polled} />
        {token.get() !== null && (
          <button type="button" aria-label="Forget token" title="Forget token" onClick={onForget}><Icon name="leave" /></button>
        )}
        <button type="button" onClick={nextTheme} aria-label={`Theme: ${theme}`} title={`Theme: ${theme} (t)`}><Icon name="theme" /></button>
        <button type="button" onClick={showKeys} class="keys" aria-label="Keys" title="Keys (?)">?</button>
      </div>
    </header>
  );
}

function Connection({ polled: { answer, failure } }: { polled: Polled<unknown> }) {
  if (failure !== null) return <Badge tone="bad">not connected</Badge>;
  return answer === null ? <Badge tone="quiet">connecting</Badge> : <Badge tone="good">live</Badge>;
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
