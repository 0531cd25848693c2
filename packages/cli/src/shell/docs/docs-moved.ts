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
  "reference/files": "reference/limits#files-that-you-save",
  "reference/polling": "reference/settings#polling",
  "start/tutorial": "bridge/tutorial",
};

/** For each page, the pages that took over some of its sections under the same headings. */
export const SPLIT_PAGES: Readonly<Record<string, readonly string[]>> = {
  "build/clients": ["build/command-line", "reference/limits"],
  "build/consumers": ["bridge/guards"],
  "operate/cluster": ["reference/limits"],
  "operate/upgrade": ["archive/upgrades"],
  "reference/api": ["reference/limits"],
  "reference/glossary": ["bridge/overview"],
  "start/concepts": ["bridge/overview"],
};

/** Today's place by the former name, for sections that have a new heading. */
export const RENAMED_SECTIONS: Readonly<Record<string, string>> = {
  "build/clients#curl": "build/clients#curl-and-other-languages",
  "build/clients#python": "build/clients#python-with-sqlite",
  "operate/other-setups#observer-and-relay": "bridge/services#systemd",
  "reference/api#limits": "reference/limits#requests",
};
