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
  ["id,value,note\npay-1,1,500\n", /^line 2: "1,500" may be one number/],
  ["id,value,code\na,7,rent\nb,1,500\nc,2,fees\n", /^line 3: "1,500" may be one number/],
  ["id,value,note\na,1,500\nb,2,250\n", /^line 2: "1,500" .*line 3: "2,250" /],
  ["id,value,fee\na,2000,15\nb,1,000\n", /^line 3: "1,000" may be one number/],
  ["value,id,note\n1,500,pay-3\n", /^line 2: "1,500" may be one number/],
  ["id,gross,value,note\na,1,500,1200\n", /^line 2: "1,500" may be one number/],
  ["id,name,hours,value,note\na,Doe, Jo,12,1500\n", /^line 2: "Doe, Jo" may be one cell/],
  ["id;name;hours;value;note\na;Doe; Jo;12;1500\n", /^line 2: "Doe; Jo" may be one cell/],
  ["value,name,id,note\n5,Doe, Jo,pay-3\n", /^line 2: "Doe, Jo" may be one cell/],
  [
    "id,name,hours,value,note\na,Al,8,900,may\nb,Doe,Jo,12,1500\nc,Bo,9,950,june\n",
    /^line 3: "Doe,Jo" may be one cell/,
  ],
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
  'id,value,note\na,"1",500\n',
  'id,value,note\na,1,"500"\n',
  "id,value,note\na,1,2026\n",
  "id,first,last,value,memo\na,Jo,Doe,1,123456\n",
  'id,name,hours,value,note\na,"Doe, Jo",12,1,1500\n',
  "id, name, hours, value, note\na, Jo, 12, 1, 1500\n",
])("%j is one vote", async (content) => {
  expect(await read(content)).toBe("a=1");
});

it("takes a row as written if the other rows have numbers in the next column too", async () => {
  expect(await read("id,value,gebühr\na,1,500\nb,2000,15\n")).toBe("a=1,b=2000");
});

it("names a comment above JSON Lines, and asks for no header", async () => {
  expect(await read('// exported\n{"id":"a","value":1}\n')).toMatch(/^line 1: it /);
});
