import { expect, test } from "vitest";
import { checkPostgresUrl } from "./postgres-url.ts";

const warnings = (rest, env = {}) =>
  checkPostgresUrl(`postgres://u@${rest}`, env).map(({ level, detail }) => `${level}: ${detail}`);

test.each([
  ["db/x?port=5433", "db:5433", "db:5432"],
  ["db:1/x?sslmode=require&port=5433", "db:5433", "db:1"],
  ["db:5433/x?host=other", "other:5433", "other:5432"],
  ["/x?host=a&host=b", "b:5432", "a:5432"],
  ["/x?host=a&port=1&port=2", "a:2", "a:1"],
  ["a,b/x?port=1,2", "a:1, b:2", "a:5432, b:5432"],
  ["/x?port=5433", "the default host:5433", "the default host:5432"],
])("the upgrade moves the connection of %s", (rest, now, before) => {
  expect(warnings(rest)).toEqual([
    `warn: this release connects to ${now}, but 0.6.0 and older connect to ${before}`,
  ]);
});

test.each([
  "db:5433/x",
  "db/x?port=5432",
  "/x?host=a&host=a&user=u&user=u",
  "db:1/x?host=other&port=5433",
  "/x?hostaddr=127.0.0.1&port=5433",
  "db/x?options=-c+a%3Db&password=a%2Bb",
])("the upgrade changes nothing for %s", (rest) => {
  expect(warnings(rest)).toEqual([]);
});

test("PGPORT is the default port", () => {
  expect(warnings("db/x?port=5433", { PGPORT: "5433" })).toEqual([]);
  expect(warnings("db/x?port=5432", { PGPORT: "5433" })).toHaveLength(1);
});

test("a parameter with a plus sign is named, and its value is not shown", () => {
  expect(warnings("db/x?password=s3cret+1")).toEqual([
    "warn: this release keeps the + in password, but 0.6.0 and older read it as a space",
  ]);
});

test("a repeated parameter is named, and its values are not shown", () => {
  expect(warnings("db/x?dbname=a&password=s3cret&dbname=b&password=other")).toEqual([
    "warn: this release takes the last dbname and password in the URL, but 0.6.0 and older take the first",
  ]);
});
