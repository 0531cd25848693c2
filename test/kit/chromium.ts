import { existsSync } from "node:fs";
import { delimiter, join } from "node:path";

const executablePath = (process.env["PATH"] ?? "")
  .split(delimiter)
  .flatMap((place) => ["chromium", "chromium-browser", "google-chrome"].map((n) => join(place, n)))
  .find(existsSync);
const args = ["--no-sandbox", "--disable-gpu", "--disable-background-networking"];

/** How Playwright launches the system's Chromium; null when there is none. */
export const CHROMIUM = executablePath === undefined ? null : { executablePath, args };
