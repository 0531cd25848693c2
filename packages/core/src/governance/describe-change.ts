import type { Charter, Trustee } from "../charter/charter.ts";

/**
 * The changes between two charters, one a line. New keys under an existing name are listed
 * explicitly, because they may belong to another party.
 */
export function changesOf(before: Charter, after: Charter): readonly string[] {
  const isRekeyed = (now: Trustee): boolean => {
    const old = before.byNodeId.get(now.nodeId) ?? now;
    return old.peerId !== now.peerId || old.evmAddress !== now.evmAddress;
  };
  const names = ({ byNodeId }: Charter, other: Charter) =>
    [...byNodeId.keys()].filter((id) => !other.byNodeId.has(id));
  const sizes = [before, after].map(
    ({ threshold, trustees }) => `${threshold} of ${trustees.length}`,
  );
  const rules = Object.entries(after.rules).flatMap(([name, value]) => {
    const was: unknown = Reflect.get(before.rules, name);
    return was === value ? [] : [`${name} ${String(was)} → ${value}`];
  });
  return [
    ...names(after, before).map((id) => `+${id}`),
    ...names(before, after).map((id) => `-${id}`),
    ...after.trustees.filter(isRekeyed).map(({ nodeId }) => `${nodeId} gets new keys`),
    ...(sizes[0] === sizes[1] ? [] : [`threshold ${sizes.join(" → ")}`]),
    ...rules,
    ...(after.restart ? [`restart the log after block ${after.restart.height}`] : []),
  ];
}
