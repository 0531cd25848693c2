import { createApiToken, createHttpServer } from "@quorate/platform/http";
import { memoryLogger } from "@quorate/testkit";
import { expect, test } from "vitest";
import { withoutFormerTrustees } from "./compose-access.ts";

test("a trustee's token works only while a valid charter is known to list the trustee", async () => {
  const holders = ["node.anna", "node.ben", "ben"].map((name) => createApiToken(name, "read"));
  const listed = holders.map(({ entry }) => entry);
  let names = null;
  const access = withoutFormerTrustees(
    () => listed,
    () => names,
  );
  const server = createHttpServer({
    ...access,
    host: "127.0.0.1",
    port: 0,
    logger: memoryLogger(),
  });
  server.addRoutes(
    (app) => void app.get("/tile", { config: { servesEarly: true } }, () => "votes"),
  );
  const ask = async ({ token }) =>
    (await server.app.inject({ url: "/tile", headers: { authorization: `Bearer ${token}` } }))
      .statusCode;

  expect(await Promise.all(holders.map(ask))).toEqual([503, 503, 200]);
  names = { current: ["anna"], former: null };
  expect(await Promise.all(holders.map(ask))).toEqual([200, 503, 200]);
  names = { current: ["anna"], former: [] };
  expect(await Promise.all(holders.map(ask))).toEqual([200, 200, 200]);
  names = { current: ["anna"], former: ["ben"] };
  expect(await Promise.all(holders.map(ask))).toEqual([200, 401, 200]);
});
