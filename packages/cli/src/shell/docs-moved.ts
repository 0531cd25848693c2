// Where the manual's pages and sections went. Released messages, alerts and scripts name them by
// their former place, so entries are never removed.

/** Today's place, as `page` or `page#section`, by the former name of a page. */
export const MOVED_PAGES: Readonly<Record<string, string>> = {
  "build/upgrade-programs": "archive/upgrade-programs",
  "operate/migrate": "archive/migrate",
};

/** For each page, the page that took over some of its sections under the same headings. */
export const SPLIT_PAGES: Readonly<Record<string, string>> = {
  "operate/upgrade": "archive/upgrades",
};
