import { writeFileSync } from "node:fs";
import { createApiToken, formatTokenList } from "@quorate/platform/http/api-tokens";
import { expect, it } from "vitest";
import { useScratch } from "../../testing/fixtures.ts";
import { checkTokens } from "./key-file.ts";

const at = useScratch("test");

function saved(text: string): string {
  writeFileSync(at("tokens.json"), text, { mode: 0o600 });
  return at("tokens.json");
}

it("a broken token file is to be repaired, without a restart or an old copy", () => {
  expect(checkTokens(saved("[,]"))).toMatchObject({
    level: "fail",
    advice: expect.stringMatching(/repair.*not restart.*revives/),
  });
});

it("a node at which no token can vote gets a warning", () => {
  const only = (role) => saved(formatTokenList([createApiToken("ada", role).entry]));
  expect(checkTokens(only("read"), "vote").level).toBe("warn");
  expect(checkTokens(only("vote"), "vote").level).toBe("ok");
  expect(checkTokens(only("read")).level).toBe("ok");
});
