import { readFileSync } from "node:fs";
import { unwrap } from "@quorate/core";
import { SimClock } from "@quorate/testkit";
import { NODE, ownerOf } from "./file-readers.ts";
import type { Reader } from "./fixtures.ts";
import { commandLine, type Release } from "./releases.ts";
import { rowsOf } from "./sqlite-files.ts";

const ALWAYS = Number.MAX_SAFE_INTEGER;

/** Opens a watch's file for the subject that it was made for. */
export async function openStoredWatchFile({ load }: Release, file: string) {
  const { openWatchFile } = await load("bridge/src/observer/watch/watch-file.ts");
  const subject = rowsOf(file).get("subject")?.[0].description ?? "{}";
  return openWatchFile(file, JSON.parse(subject));
}

/** Opens a relay's file for the subject that it was made for. */
export async function openRelayState({ load }: Release, file: string) {
  const { RelayState } = await load("bridge/src/relay/state.ts");
  // The binding ends with the start block.
  const subject = rowsOf(file).get("binding")?.[0].subject.replace(/ 0$/, "") ?? "";
  return new RelayState(file, 0, subject);
}

const watchFile =
  (chain: "source" | "guard"): Reader =>
  async (release, path) => {
    const { load } = release;
    const { watchFileOf } = await load("bridge/src/observer/watch/watch-file.ts");
    const { ClaimBook } = await load("bridge/src/observer/watch/claim-book.ts");
    const { ScanState } = await load("bridge/src/deposits/source/scan-state.ts");
    const file = watchFileOf(path("payments/observer-vault.db"), chain);
    const database = await openStoredWatchFile(release, file);
    const cursor = new ScanState(database, 0).cursor();
    const { claims } = new ClaimBook(database, new SimClock(), 1_000).due(16);
    database.close();
    return { cursor, claims, rows: rowsOf(file) };
  };

/** Command lines that fail before they ask a server, typed in the folder `etcd`. */
const FAILURES = [
  "no-such-command",
  "vote --no-such-flag",
  "vote id not-a-value",
  "evidence verify charter.json --charter charter.json",
  "evidence verify evidence.json --charter ../trustees/charter.json",
  "audit ledger-copy --charter ../trustees/charter.json",
  "audit no-such-folder --charter charter.json",
  "backup verify no-such-folder",
  "relay --config charter.json --follow",
  "observe --config charter.json",
];

/** The formats that came with 0.3.0, and need no server. */
export const PAYMENT_READERS: Readonly<Record<string, Reader>> = {
  "relay.db": async (release, path) => {
    const { STAGES } = await release.load("bridge/src/relay/entry.ts");
    const file = path("payments/relay.db");
    const state = await openRelayState(release, file);
    const entries = STAGES.flatMap((stage) => state.due(stage, ALWAYS, 100));
    const reading = {
      cursor: state.scan.cursor(),
      entries: new Map(entries.map((entry) => [entry.key, entry])),
      gas: state.gasOfDay(0),
    };
    state.close();
    return { ...reading, rows: rowsOf(file) };
  },

  "*.watch-source.db": watchFile("source"),
  "*.watch-guard.db": watchFile("guard"),

  "observer.db's additions": async ({ load }, path) => {
    const { ObserverState } = await load("bridge/src/observer/state.ts");
    new ObserverState(path(`${NODE}/observer.db`), 0).close();
    return rowsOf(path(`${NODE}/observer.db`));
  },

  "relay.json": async ({ load }, path) => {
    const { loadSettings } = await load("platform/src/settings/index.ts");
    const { relaySchema: schema } = await load("platform/src/settings/index.ts");
    return unwrap(loadSettings({ schema, file: path("payments/relay.json"), env: {} }));
  },

  routes: async ({ load }, path) => {
    const { loadRoutes } = await load("platform/src/settings/index.ts");
    return unwrap(loadRoutes({ file: path("payments/observer.json"), env: {} }));
  },

  "votes.journal.records": async ({ load }, path) => {
    const { createReviewFile } = await load("platform/src/journals/review-file.ts");
    const readings = [];
    for (const folder of ["made", NODE]) {
      const file = createReviewFile(path(`${folder}/votes.journal.records`), ownerOf(path));
      file.open();
      const states = ["unjudged", "unexplained", "acknowledged"];
      readings.push([file.progress(), states.map((state) => file.list(state, 100))]);
      file.close();
    }
    return readings;
  },

  "the consensus journal": async ({ load }, path) => {
    const { decodeJournal, encodeJournal } = await load(
      "bft-mode/src/ordering/storage/journal-codec.ts",
    );
    const journal = decodeJournal(readFileSync(path("made/consensus-journal.bin")));
    const [json] = /\{"format":.*\}(?=\0)/.exec(Buffer.from(encodeJournal(journal)).toString());
    return { journal, written: JSON.parse(json) };
  },

  "a notice of routes/1": async (release, path) => {
    const { desk, hear, sent } = await openDesk(release);
    hear(readFileSync(path("made/routes-notice.json")));
    desk.start(AbortSignal.timeout(0));
    return { view: desk.view(), sent };
  },

  "exit codes": async (release, path) => {
    const { attempt } = commandLine(release, path("etcd"));
    const codes = new Map();
    for (const line of FAILURES) codes.set(line, (await attempt(...line.split(" "))).code);
    return codes;
  },
};

/** A node's desk for observers, in a cluster of one. It hears a notice as its own, and so sends it on. */
export async function openDesk({ load }: Release) {
  const { ObserverDesk } = await load("bridge/src/reports/observer-desk.ts");
  const trustees = [{ nodeId: "trustee-1", peerId: "peer-1" }];
  const routes = noticeChannel();
  const watches = noticeChannel();
  const desk = new ObserverDesk({
    clock: new SimClock(),
    peerId: "peer-1",
    charter: () => ({ trustees, rules: { deadlineMs: 60_000 } }),
    notices: routes,
    watchNotices: watches,
  });
  return { desk, sent: routes.sent, hear: routes.hear, watches };
}

function noticeChannel() {
  const sent = [];
  let onNotice;
  return {
    sent,
    hear: (data: Uint8Array) => onNotice("peer-1", data),
    listen: (listener) => (onNotice = listener),
    tellAll: (data) => sent.push(JSON.parse(String(data))),
  };
}
