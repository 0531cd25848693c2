import { charterToJson } from "@quorate/core";
import { expect, test } from "vitest";
import { PAYLOAD_CHARS_MAX } from "../../consensus/messages.ts";
import { clusterOf } from "../testing/bench.ts";
import { fittingOneBlock, roomInRestartBlock } from "./charter-change.ts";
import { NO_MARKS } from "./clocks.ts";
import { formatPayload, parsePayload } from "./payload.ts";

const pendingOf = (trustees) =>
  Array(40).fill({ charter: clusterOf({ trustees, threshold: trustees }).set, signatures: [] });

test("a long row of pending charters is cut to what a block holds", () => {
  expect(fittingOneBlock(pendingOf(4))).toHaveLength(33);
  const large = fittingOneBlock(pendingOf(100));
  expect(large.length).toBeGreaterThan(0);
  expect(JSON.stringify(large.map(charterToJson)).length).toBeLessThan(PAYLOAD_CHARS_MAX / 2);
});

test.each([4, 100])(
  "a restart's block holds as many charters of %i trustees as it has room for",
  (trustees) => {
    const [{ charter }] = pendingOf(trustees);
    const signed = { charter, signatures: Array(trustees).fill(`0x${"11".repeat(64)}1b`) };
    const room = roomInRestartBlock([], charter);
    const via = Array(room - 1).fill(signed);
    const empty = { timeMs: 0, parts: [], evidence: [], marks: NO_MARKS, confirmed: [] };
    const payload = formatPayload({ ...empty, via, charter: signed });
    expect(room).toBeGreaterThan(4);
    expect(payload.length).toBeLessThanOrEqual(PAYLOAD_CHARS_MAX);
    expect(parsePayload(payload, 2)).toMatchObject({ ok: true });
    expect(roomInRestartBlock([...via, signed], charter)).toBe(0);
  },
);
