// An application that stores each outcome together with its cursor. Unlike the manual's recipes it
// has no unique key, and does not start again after a refused cursor, so it hides no fault of the feed.
import { DatabaseSync } from "node:sqlite";
import { createNodeClient } from "@quorate/api";

const { FEED_URL: url = "", FEED_TOKEN: token, FEED_DATABASE: file = "" } = process.env;
const database = new DatabaseSync(file, { timeout: 30_000 });
const insert = database.prepare("INSERT INTO delivery (cursor, entry) VALUES (?, ?)");
const last = database.prepare("SELECT cursor FROM delivery ORDER BY rowid DESC LIMIT 1").get();

const feed = createNodeClient({ url, token }).outcomes({
  after: last && String(last["cursor"]),
  retryMs: Number.POSITIVE_INFINITY,
  onRetry: ({ message }) => console.error(message),
});
for await (const outcome of feed) insert.run(outcome.cursor, JSON.stringify(outcome));
