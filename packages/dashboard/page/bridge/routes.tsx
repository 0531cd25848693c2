import type { NodeStatus } from "@quorate/api";
import { Abbreviated } from "../shared/copyable.tsx";
import { clockTime } from "../shared/format.ts";
import { Badge, Section, Table } from "../shared/parts.tsx";

type Route = NonNullable<NodeStatus["routes"]>[number];

/**
 * Lists each route that an observer reports, with the source block that each trustee has reached.
 */
export function Routes({ status }: { status: NodeStatus }) {
  if (status.routes.length === 0) return null;
  return (
    <Section id="routes" title="Observers" aside="as each trustee reports it">
      <Table
        kind="cards"
        rows={status.routes}
        attributesOf={(route) => ({ key: JSON.stringify({ ...route, trustees: [] }), "data-route": route.consumer })}
        columns={{
          Source: ({ source, sourceChainId }) => <span><Abbreviated text={source} /> on {sourceChainId}</span>,
          Event: ({ topic }) => <Abbreviated text={topic} />,
          Finality: ({ finality }) => finality,
          Consumer: ({ consumer, destinationChainId }) => <span><Abbreviated text={consumer} /> on {destinationChainId}</span>,
          "Read up to block": (route) => (
            <div>{status.trustees.map(({ nodeId }) => <Cursor key={nodeId} nodeId={nodeId} route={route} />)}</div>
          ),
        }}
      />
    </Section>
  );
}

function Cursor({ nodeId, route }: { nodeId: string; route: Route }) {
  const own = route.trustees.find((trustee) => trustee.nodeId === nodeId);
  if (own === undefined) return <div class="note">{nodeId}: no report</div>;
  const hasEnd = route.trustees.some(({ endBlock }) => endBlock !== undefined);
  const hasFilter = route.trustees.some(({ where }) => where !== undefined);
  return (
    <div>
      {nodeId}: {own.block} {own.state !== "current" && <Badge tone="warn">{own.state} since {clockTime(own.since)}</Badge>}{" "}
      {hasEnd && (own.endBlock === undefined ? <Badge tone="warn">no end</Badge> : <small>ends at {own.endBlock}</small>)}{" "}
      {hasFilter && (own.where === undefined ? <Badge tone="warn">no filter</Badge> : <small class="long">where {own.where}</small>)}
    </div>
  );
}
