import { Readable } from "node:stream";
import { expect, it } from "vitest";
import { readVotes } from "./read-votes.ts";

async function read(content) {
  const file = await readVotes(Readable.from([Buffer.from(content)]), { valueBits: 64 });
  return String(file.error ?? file.value.votes.map(({ txId, value }) => `${txId}=${value}`));
}

it.each([
  ['id,note,value\na,",1\nb,",2\n', /^line 2: .*quote.*line 3/],
  ['id;value;note\na;1;"x\nb;2;y\nc;3;5"\n', /^line 2: .*quote.*line 3/],
  ['note\tid\tvalue\n"\ta\t1\n"\tb\t2\n', /^line 2: .*quote.*line 3/],
  ["id,value,note\nb,2,x\nc,1,000\n", /^line 3: "1,000" may be one number/],
  ["id,value,note\nc,12,050.00\n", /^line 2: "12,050.00" may be one number/],
])("%j is valid CSV, but stops the file", async (content, problem) => {
  expect(await read(content)).toMatch(problem);
});

it.each([
  'id,value,note\na,1,"Dear Sir,\nthanks, really"\n',
  'note,id,value\n"two\nlines",a,1\n',
  'id,note,value\na,"two\nlines, or so",1\n',
  "id,value,fee\na,1,100\n",
  "id;value;code\na;1;000\n",
  "id,value,code\na,0x1,000\n",
])("%j is one vote", async (content) => {
  expect(await read(content)).toBe("a=1");
});
