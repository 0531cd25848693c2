// A browser, a folder and the checks that every view must pass.
import { strict as assert } from "node:assert";
import { AsyncLocalStorage } from "node:async_hooks";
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
const ALL_VIEWS = ["phone-light", "desktop-dark", "phone-dark", "desktop-light"];
const USUAL_VIEWS = ALL_VIEWS.slice(2);
/** Runs in the page: it refreshes after 1 s instead of 2 s, because most steps wait for that. */
const HURRY = `{
  const later = setTimeout;
  window.setTimeout = (work, ms) => later(work, ms === 2000 ? 1000 : ms);
}`;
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
  readonly picture: (name: string, fullPage?: boolean) => Promise<void>;
  /**
   * What is shown now fits, and passes axe's checks.
   * @param onFirstScreen a selector that must be visible without scrolling
   */
  readonly inspect: (name: string, onFirstScreen?: string) => Promise<void>;
}

const startedMs = performance.now();
/** The name of the part that is being played. Two run side by side. */
export const part = new AsyncLocalStorage<string>({ defaultValue: "browser" });
export const say = (text: string): void => {
  const seconds = ((performance.now() - startedMs) / 1_000).toFixed(1);
  process.stderr.write(`${seconds} s  ${part.getStore()}: ${text}\n`);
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

/** The faults that axe finds in what is shown. */
async function accessibilityFaults(page: Page): Promise<string[]> {
  if (await page.evaluate("window.axe === undefined")) await page.evaluate(axe.source);
  // Only this much leaves the page, because copying axe's whole result takes longer than its checks.
  const { faults, hasSeenText } = await page.evaluate<{ faults: string[]; hasSeenText: boolean }>(`
    axe.run({ resultTypes: ["violations"] }).then(({ violations, passes }) => ({
      faults: violations.flatMap(({ id, nodes }) => nodes.map((node) => [id, node.html, node.failureSummary].join(" "))),
      hasSeenText: passes.some(({ id }) => id === "color-contrast"),
    }))`);
  assert.ok(hasSeenText, "axe has seen the text");
  return faults;
}

/**
 * A failure is printed, and sets the exit code.
 * @param isFull inspects each step in all four views, and leaves their pictures
 */
export async function inBrowser(
  play: (harness: Harness) => Promise<void>,
  isFull: boolean,
): Promise<void> {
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
  await page.addInitScript(HURRY);
  page.setDefaultTimeout(STEP_MS);
  /** The faults of each view, and what the page itself complained about, besides requests that failed. */
  const complaints: string[] = [];
  page.on("pageerror", (error) => complaints.push(String(error)));
  page.on("console", (message) => {
    const text = message.text();
    if (message.type() === "error" && !text.startsWith("Failed to load resource"))
      complaints.push(text);
  });
  const screenshot = (name: string, fullPage = false) =>
    page.screenshot({ path: join(ARTIFACTS, `${name}.png`), fullPage });
  const picture = async (name: string, fullPage?: boolean): Promise<void> => {
    if (isFull) await screenshot(name, fullPage);
  };
  let inspections = 0;
  const inspect = async (name: string, onFirstScreen?: string): Promise<void> => {
    // axe is the slowest check, so the usual views take turns.
    const axeViews = isFull ? ALL_VIEWS : [USUAL_VIEWS[inspections++ % USUAL_VIEWS.length]];
    for (const view of isFull ? ALL_VIEWS : USUAL_VIEWS) {
      const [device, colorScheme] = view.split("-");
      await page.setViewportSize(VIEWPORTS[device]);
      await page.emulateMedia({ colorScheme });
      await picture(`${name}-${view}`);
      const faults = await page.evaluate<string[]>(MISPLACED);
      if (onFirstScreen !== undefined) {
        const { y, height } = await page.locator(onFirstScreen).first().boundingBox();
        if (y < 0 || y + height > VIEWPORTS[device].height)
          faults.push(`the first screen lacks ${onFirstScreen}`);
      }
      if (axeViews.includes(view)) faults.push(...(await accessibilityFaults(page)));
      complaints.push(...faults.map((fault) => `${name}-${view}: ${fault}`));
    }
  };
  try {
    await play({ page, directory, undo, picture, inspect });
    assert.deepEqual(complaints, [], "no view has a fault, and the page has no error");
    say("passed");
  } catch (error) {
    await screenshot(`failed-${part.getStore()}`).catch(() => {});
    say("FAILED");
    const verdict = await page.locator("#verdict").allTextContents().catch(String);
    console.error(page.url(), error, complaints, verdict);
    process.exitCode = 1;
  } finally {
    for (const step of undo.toReversed()) await step();
  }
}
