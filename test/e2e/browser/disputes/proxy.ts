// The page behind nginx, with TLS and under a path prefix, and its links to a block explorer.
import { strict as assert } from "node:assert";
import { mkdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { openAuthority } from "@quorate/founding/pki";
import { startNginx } from "../../../kit/nginx.ts";
import { say } from "../harness.ts";
import { downloadList, LIST } from "./files.ts";
import type { Stage } from "./stage.ts";

const MANUAL = join(import.meta.dirname, "../../../../docs/operate/hosting.md");

/** @param port nginx's port for TLS. The first node's block explorer is at its `/explorer` */
export async function playProxy(stage: Stage, port: number): Promise<void> {
  const { page, dialog, cluster, clients, undo } = stage;
  const [node] = cluster.nodes;
  const directory = join(stage.directory, "nginx");
  await mkdir(directory);
  const authority = await openAuthority(directory);
  const { certFile, keyFile } = await authority.issue("server", { hosts: ["127.0.0.1"] });
  const [, location] = /```nginx\n(.*?)```/s.exec(await readFile(MANUAL, "utf8"));
  const nginx = await startNginx(
    directory,
    `listen 127.0.0.1:${port} ssl;
    ssl_certificate ${certFile};
    ssl_certificate_key ${keyFile};
    location /explorer/ { default_type text/plain; return 200 "$uri from [$http_referer]"; }
    ${location.replace("http://127.0.0.1:7701", node.url)}`,
  );
  undo.push(() => nginx.stop());

  say("behind the manual's nginx, every request stays below the prefix");
  const base = `https://127.0.0.1:${port}/quorate`;
  await page.goto("about:blank");
  const urls: string[] = [];
  const note = (request): void => void urls.push(request.url());
  page.on("request", note);
  await page.goto(`${base}${new URL(node.pageUrl).hash}`);
  await page.locator("[data-trustee]").nth(3).waitFor();
  assert.doesNotMatch(page.url(), /qrt_/);
  await page.locator("#filter").fill(LIST);
  await page.keyboard.press("Enter");
  await downloadList(stage);
  await dialog.getByRole("link", { name: `${LIST}:1` }).click();
  const link = dialog.getByRole("link", { name: /^0x/ });
  await link.waitFor();
  page.off("request", note);
  assert.deepEqual(
    urls.filter((url) => url.startsWith("http") && !url.startsWith(base)),
    [],
  );

  say("a chain transaction links to the block explorer, which learns nothing of the page");
  const { chain } = await clients[0].transaction(`${LIST}:1`);
  const opening = page.context().waitForEvent("page");
  await link.click();
  const explorer = await opening;
  await explorer.getByText(`/explorer/tx/${chain.txHash} from []`).waitFor();
  await explorer.close();

  say("the runbooks are below the prefix too");
  await page.goto(`${base}/runbooks#QuestionDisputed`);
  await page.locator("#QuestionDisputed").waitFor();
}
