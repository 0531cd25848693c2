import type { NodeStatus, Problem, SubmitterStatusView } from "@quorate/api";
import { render } from "preact";
import { useRef, useState } from "preact/hooks";
import { Checking, Outage, Verdict } from "./cluster/verdict.tsx";
import { Heading } from "./heading.tsx";
import { KeysHelp } from "./keys.tsx";
import { NodePage } from "./node-page.tsx";
import { useAddress } from "./shared/address.ts";
import { takeLinkedToken, token } from "./shared/token.ts";
import { usePolled } from "./shared/use-polled.ts";
import { SubmitterPage } from "./submitter-page.tsx";
import { TokenForm, type TokenNeed } from "./token-form.tsx";
import "./page.css";

/** Starts a new session whenever the token changes, so that nothing of the old one stays. */
function App() {
  const [round, setRound] = useState(0);
  return <Session key={round} restart={() => setRound(round + 1)} />;
}

/** The page for one token. The status shows whether a node or a submitter serves it. */
function Session({ restart }: { restart: () => void }) {
  const address = useAddress();
  const polled = usePolled<NodeStatus | SubmitterStatusView>("/v1/status");
  const { answer, failure } = polled;
  const isRefused = failure?.status === 401;
  const problems = usePolled<{ problems: readonly Problem[] }>(answer !== null && failure === null ? "/v1/problems" : null);
  const wasAccepted = useRef(false);
  wasAccepted.current ||= answer !== null;
  const need: TokenNeed = wasAccepted.current ? "revoked" : token.get() === null ? "missing" : "wrong";
  const node = answer !== null && "trustees" in answer ? answer : null;
  const submitter = answer !== null && !("trustees" in answer) ? answer : null;
  const forget = (): void => {
    token.forget();
    restart();
  };
  return (
    <>
      <Heading polled={polled} view={address.view} onForget={forget} />
      <main>
        {isRefused && <TokenForm need={need} onToken={restart} />}
        {failure && !isRefused && <Outage subject={submitter ? "submitter" : "node"} failure={failure} />}
        {!failure && (answer ? <Verdict status={node} polled={problems} /> : <Checking />)}
        {node && <NodePage status={node} isStale={failure !== null || problems.answer === null} problems={problems.answer?.problems ?? []} address={address} />}
        {submitter && <SubmitterPage status={submitter} address={address} />}
        {address.detail?.kind === "help" && <KeysHelp />}
      </main>
    </>
  );
}

takeLinkedToken();
addEventListener("hashchange", () => {
  if (takeLinkedToken()) location.reload();
});
const root = document.getElementById("page");
if (root !== null) render(<App />, root);
