// A browser, a folder and the checks that every view must pass.
import { strict as assert } from "node:assert";
import { mkdir, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import axe from "axe-core";
import { chromium, type Page } from "playwright-core";
import { CHROMIUM } from "../../kit/chromium.ts";

const ARTIFACTS = join(import.meta.dirname, "artifacts");
/** What a step may take at most, in ms: machines are slow, and nothing waits longer than it must. */
export const STEP_MS = 90_000;
const DESKTOP = { width: 1_280, height: 900 };
const PHONE = { width: 390, height: 844 };
const VIEWPORTS = { phone: PHONE, desktop: DESKTOP };
/** Both widths, and both colour schemes. The last is the one that the steps run in. */
export const ALL_VIEWS = ["phone-light", "desktop-dark", "phone-dark", "desktop-light"];
/** With TEST_ALL_VIEWS=1 every step is inspected in all four, which takes longer. */
const viewsOf = (usual: readonly string[] = ALL_VIEWS.slice(2)): readonly string[] =>
  process.env["TEST_ALL_VIEWS"] === "1" ? ALL_VIEWS : usual;
/** Runs in the page: numbers that are broken over lines, and text that leaves its panel. */
const MISPLACED = `(() => {
  const found = [];
  const texts = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
  while (texts.nextNode()) {
    const { data, parentElement } = texts.currentNode;
    const panel = parentElement.closest(".facts > div, section, .tile, .dialog");
    if (panel === null || !parentElement.checkVisibility() || parentElement.closest("thead, pre, .middle")) continue;
    const range = document.createRange();
    range.selectNode(texts.currentNode);
    if (/^\\d+$/.test(data) && range.getClientRects().length > 1) found.push("broken: " + data);
    if (range.getBoundingClientRect().right > panel.getBoundingClientRect().right + 1)
      found.push("sticks out: " + data);
  }
  for (const dialog of document.querySelectorAll("dialog"))
    if (dialog.scrollWidth > dialog.clientWidth) found.push("the dialog scrolls sideways");
  const controls = innerWidth > 640 ? [] : document.querySelectorAll("button, .button, nav a, .switch a");
  for (const control of controls) {
    const { width, height } = control.getBoundingClientRect();
    if (control.checkVisibility() && Math.min(width, height) < 43.5)
      found.push("too small for a finger: " + control.outerHTML);
  }
  const { scrollWidth, clientWidth } = document.documentElement;
  return scrollWidth > clientWidth ? [...found, "the page is too wide"] : found;
})()`;

export interface Harness {
  readonly page: Page;
  readonly directory: string;
  /** Run at the end, the last one first. */
  readonly undo: (() => Promise<unknown>)[];
  readonly picture: (name: string, fullPage?: boolean) => Promise<unknown>;
  /**
   * What is shown now fits, and passes axe's checks. It leaves a picture of each view's first screen.
   * @param onFirstScreen a selector that must be visible without scrolling
   */
  readonly inspect: (
    name: string,
    views?: readonly string[],
    onFirstScreen?: string,
  ) => Promise<void>;
}

const startedMs = performance.now();
export const say = (text: string): void => {
  process.stderr.write(`${((performance.now() - startedMs) / 1_000).toFixed(1)} s  ${text}\n`);
};

/**
 * Records the verdict's headlines from now on, however briefly each is shown.
 * @returns reads them
 */
export async function recordHeadlines(page: Page): Promise<() => Promise<string[]>> {
  await page.evaluate(`(() => {
    const seen = (window.headlines = new Set());
    const note = () => seen.add(document.getElementById("verdict-title")?.textContent);
    new MutationObserver(note).observe(document.body, { subtree: true, childList: true, characterData: true });
    note();
  })()`);
  return () => page.evaluate("[...window.headlines]");
}

/** A failure is printed, and sets the exit code. */
export async function inBrowser(play: (harness: Harness) => Promise<void>): Promise<void> {
  await mkdir(ARTIFACTS, { recursive: true });
  const browser = await chromium.launch(CHROMIUM);
  const directory = await mkdtemp(join(tmpdir(), "quorate-browser-"));
  const undo = [() => rm(directory, { recursive: true, force: true }), () => browser.close()];
  const reader = { colorScheme: "light", locale: "en-GB", timezoneId: "Asia/Tokyo" } as const;
  // The proxy's certificate is from the test's own authority.
  const page = await browser.newPage({ viewport: DESKTOP, ignoreHTTPSErrors: true, ...reader });
  await page.context().grantPermissions(["clipboard-read", "clipboard-write"]);
  // The page must not depend on WebSockets, which many proxies block.
  await page.addInitScript("delete window.WebSocket");
  page.setDefaultTimeout(STEP_MS);
  /** The faults of each view, and what the page itself complained about, besides requests that failed. */
  const complaints: string[] = [];
  page.on("pageerror", (error) => complaints.push(String(error)));
  page.on("console", (message) => {
    const text = message.text();
    if (message.type() === "error" && !text.startsWith("Failed to load resource"))
      complaints.push(text);
  });
  const picture = (name: string, fullPage = false) =>
    page.screenshot({ path: join(ARTIFACTS, `${name}.png`), fullPage });
  const inspect = async (
    name: string,
    views?: readonly string[],
    onFirstScreen?: string,
  ): Promise<void> => {
    await page.evaluate(axe.source);
    for (const [device, colorScheme] of viewsOf(views).map((view) => view.split("-"))) {
      await page.setViewportSize(VIEWPORTS[device]);
      await page.emulateMedia({ colorScheme });
      const view = `${name}-${device}-${colorScheme}`;
      await picture(view);
      if (onFirstScreen !== undefined) {
        const { y, height } = await page.locator(onFirstScreen).first().boundingBox();
        if (y < 0 || y + height > VIEWPORTS[device].height)
          complaints.push(`${view}: the first screen lacks ${onFirstScreen}`);
      }
      const { violations, passes } = await page.evaluate<axe.AxeResults>("axe.run()");
      const faults = violations.flatMap(({ id, nodes }) =>
        nodes.map(({ html, failureSummary }) => `${id}: ${html} ${failureSummary}`),
      );
      faults.push(...(await page.evaluate<string[]>(MISPLACED)));
      complaints.push(...faults.map((fault) => `${view}: ${fault}`));
      const hasSeenText = passes.some(({ id }) => id === "color-contrast");
      assert.ok(hasSeenText, "axe has seen the text");
    }
  };
  try {
    await play({ page, directory, undo, picture, inspect });
    assert.deepEqual(complaints, [], "no view has a fault, and the page has no error");
  } catch (error) {
    await picture("failed").catch(() => {});
    console.error(page.url(), error, complaints, await page.locator("#verdict").allTextContents());
    process.exitCode = 1;
  } finally {
    for (const step of undo.toReversed()) await step();
  }
}
