import type { EvidenceDetail as Evidence } from "@quorate/api";
import { segmentOf } from "../shared/api.ts";
import { Code, Copyable } from "../shared/copyable.tsx";
import { Dialog } from "../shared/dialog.tsx";
import { clockTime, words } from "../shared/format.ts";
import { IdLink } from "../shared/id-link.tsx";
import { Progress } from "../shared/lists.tsx";
import { splitAtValues } from "../shared/meaning.ts";
import { Facts } from "../shared/parts.tsx";
import { usePolled } from "../shared/use-polled.ts";
import { WholeValue } from "../shared/values.tsx";

export function EvidenceDetail({ id }: { id: string }) {
  const [txId = "", peerId = "", type = ""] = id.split("/");
  const polled = usePolled<Evidence>(`/v1/evidence/${segmentOf(txId)}/${segmentOf(peerId)}/${segmentOf(type)}`);
  const { answer } = polled;
  return (
    <Dialog title="Evidence">
      <Progress polled={polled} what="this evidence" />
      {answer !== null && (
        <>
          {typeof answer.finding === "string" ? (
            <Finding text={answer.finding} />
          ) : (
            <p class="bad">It proves nothing: {answer.problem ?? "it can't be verified"}</p>
          )}
          <Facts
            facts={[
              ["Who", answer.nodeId ?? "–"],
              ["Peer", <Copyable text={answer.peerId} />],
              ["What", words(answer.type)],
              ["Grade", words(answer.grade)],
              ["Id", <IdLink txId={answer.txId} />],
              ["Detected", clockTime(answer.detectedAt)],
              ["Rule", answer.rule ?? "–"],
            ]}
          />
          <details>
            <summary>As stored</summary>
            <pre tabIndex={0}>{JSON.stringify(answer.evidence, null, 2)}</pre>
          </details>
          <p class="note">
            To check it without this node: <Code text={`quorate evidence export ${id}`} />, then <Code text="quorate evidence verify" />.
          </p>
        </>
      )}
    </Dialog>
  );
}

/** What the evidence proves, with a mark where its two values differ. */
function Finding({ text }: { text: string }) {
  const parts = splitAtValues(text);
  const otherThan = (value: string): string | undefined => parts.find((part, at) => at % 2 === 1 && part !== value);
  return <p class="finding">{parts.map((part, at) => (at % 2 === 0 ? part : <WholeValue key={at} value={part} unlike={otherThan(part)} />))}</p>;
}
