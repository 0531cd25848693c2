// Where the manual's pages and sections went. Released messages, alerts and scripts name them by
// their former place, so entries are never removed.

/** Today's place, as `page` or `page#section`, by the former name of a page. */
export const MOVED_PAGES: Readonly<Record<string, string>> = {
  "build/adapters": "bridge/adapters",
  "build/observer": "bridge/observer",
  "build/relay": "bridge/relay",
  "build/upgrade-programs": "archive/upgrade-programs",
  "operate/bridge": "bridge/bridge",
  "operate/migrate": "archive/migrate",
  "operate/tasks": "bridge/tasks",
  "operate/theft": "bridge/theft",
  "start/tutorial": "bridge/tutorial",
};

/** For each page, the page that took over some of its sections under the same headings. */
export const SPLIT_PAGES: Readonly<Record<string, string>> = {
  "operate/upgrade": "archive/upgrades",
};
