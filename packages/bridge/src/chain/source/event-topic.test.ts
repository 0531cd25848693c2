import { expect, test } from "vitest";
import { eventTopicOf } from "./event-topic.ts";

test.each([
  "event Failed(uint256 error, address to);",
  "Failed(uint256 indexed error , address payable this)",
  "event Failed(\n  uint256 error, // a code\n  address /* the payee */ defined\n);",
])("%j is a declaration that Solidity takes", (text) => {
  expect(eventTopicOf(text)).toEqual(eventTopicOf("Failed(uint256,address)"));
  expect(eventTopicOf(text).ok).toBe(true);
});

test.each(["Failed(uint256, error)", "Failed(error)"])("%j lacks a type", (text) => {
  expect(eventTopicOf(text).ok).toBe(false);
});
