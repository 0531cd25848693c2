import { Readable } from "node:stream";
import { expect, it } from "vitest";
import { readVotes } from "./read-votes.ts";

const readFile = (content, options = {}) =>
  readVotes(Readable.from([Buffer.from(content)]), { valueBits: 64, ...options });

async function read(content, options = {}) {
  const file = await readFile(content, options);
  return String(
    file.error ?? file.value.votes.slice().map(({ txId, value }) => `${txId}=${value}`),
  );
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
  ["id,value,fee\na,2000,1.50\nb,1,000\n", /^line 3: "1,000" may be one number/],
  ["value,id,note\n1,500,pay-3\n", /^line 2: "1,500" may be one number/],
  ["id,gross,value,note\na,1,500,1200\n", /^line 2: "1,500" may be one number/],
  ["id,name,hours,value,note\na,Doe, Jo,12,1500\n", /^line 2: "Doe, Jo" may be one cell/],
  ["id;name;hours;value;note\na;Doe; Jo;12;1500\n", /^line 2: "Doe; Jo" may be one cell/],
  ["value,name,id,note\n5,Doe, Jo,pay-3\n", /^line 2: "Doe, Jo" may be one cell/],
  [
    "id,name,hours,value,note\na,Al,8,900,may\nb,Doe,Jo,12,0x5dc\nc,Bo,9,950,june\n",
    /^line 3: "Doe,Jo" may be one cell/,
  ],
  ["id,value,ref\na,7,\nb,1,500\n", /^line 3: "1,500" may be one number/],
  ["id,value,ref\na,1,500\nb,2,250\nc,700,\n", /^line 2: "1,500" may be one number/],
  ["id,value,payee\na,1,500\n", /^line 2: "1,500" may be one number/],
  ["id,value,account_name\na,1,500\n", /^line 2: "1,500" may be one number/],
  ["id,value,note,x\na,1,500,000\n", /^line 2: "1,500" may be one number, or the start of one/],
  ["id,value,ref\na,1,000\n", /^line 2: "1,000" may be one number/],
  ["id,value,ref\na,2000,1.50\nb,1,050\n", /^line 3: "1,050" may be one number/],
  ["id,name,hours,value,ref\na,Doe, Jo,12,1500\n", /^line 2: "Doe, Jo" may be one cell/],
  ["id,value,currency\np,12,500.00\n", /^line 2: "12,500.00" may be one number/],
  ["id,value,reference\np,1,050\n", /^line 2: "1,050" may be one number/],
  ["id,value,reference\np,1,050\nq,2,500\nr,3,750\n", /^line 2: "1,050" may be one number/],
  ["id,value,fee\na,2000,1.50\nb,1,050\n", /^line 3: "1,050" may be one number/],
  ["id,value,ref,memo\na,1,250,000\n", /^line 2: "1,250" may be one number/],
  ["id,value,ref,memo\na,1,250,000\nb,2,125,500.00\n", /^line 2: "1,250" .*line 3: "2,125" /],
  ["id,value,currency\na,1,050.00\nb,2,075.00\n", /^line 2: "1,050.00" .*line 3: "2,075.00" /],
  ["id,gross,tare,value,ref\na,1,050,20,1030\n", /^line 2: "1,050" may be one number/],
  ["id,payee,days,value,ref\na,Doe, Jo,12,1500\n", /^line 2: "Doe, Jo" may be one cell/],
])("%j is valid CSV, but stops the file", async (content, problem) => {
  expect(await read(content)).toMatch(problem);
});

it.each([
  'id,value,note\na,1,"Dear Sir,\nthanks, really"\n',
  'note,id,value\n"two\nlines",a,1\n',
  'id,note,value\na,"two\nlines, or so",1\n',
  'id,value,fee\na,"1",10\n',
  "id;value;fee\na;1;10\n",
  "id,fee,value\na,10,1\n",
  "id,value,fee\na,1,9.50\n",
  "id,value,date\na,1,01/02/2026\n",
  "id,value,date\na,1,5 Jan 2026\n",
  "id,value,date\na,1,08-Jan-26 12:30\n",
  "id,value,payee\na,1,0xdeadbeef\n",
  "id,value,ref\na,1,550e8400-e29b-41d4-a716-446655440000\n",
  "id;note;value;ref\na;x;1;2,500\n",
  "id;value;code\na;1;000\n",
  "id,value,code\na,0x1,000\n",
  'id,value,note\na,"1",500\n',
  'id,value,note\na,1,"500"\n',
  "id,value,date\na,1,2026-01-02\n",
  "id,value,date\na,1,2026-01-02 12:30\n",
  "id,first,last,value,memo\na,Jo,Doe,1,0x1e240\n",
  'id,name,hours,value,note\na,"Doe, Jo",12h,1,0x5dc\n',
  "id, name, hours, value, note\na, Jo, 12, 1, 1500\n",
])("%j is one vote", async (content) => {
  expect(await read(content)).toBe("a=1");
});

it("ignores a long further column", async () => {
  const row = "a,1,".padEnd(1_000_000, "x");
  expect(await read(`id,value,note\n${row}\n`)).toBe("a=1");
});

it.each([
  ["a row", 2, `note,id,value,fee\n${"€".repeat(1_000_000)},a,1,2\n`],
  ["a quoted cell", 2, `note,id,value\n"${`${"x".repeat(500_000)}\n`.repeat(2)}",a,1\n`],
  ["a file without line ends", 1, "x".repeat(1_000_001)],
  ["JSON Lines", 2, `\n{"id":"a","value":1,"note":"${"x".repeat(1_000_000)}"}`],
])("refuses more than a million characters in %s", async (_, line, content) => {
  expect(await read(content)).toMatch(`line ${line}: it is longer than 1000000 characters`);
});

it.each([
  'id,value,invoice\na,"25",1001\nb,"40",1002\n',
  "value,id,year\n25,a,2026\n40,b,2026\n",
  "id,first,last,value,invoice\na,Jo,Doe,25,0x3ef\nb,Al,Roe,40,0x3f0\n",
])("%j has one reading", async (content) => {
  expect(await read(content)).toBe("a=25,b=40");
});

it.each(["id,value\na,1\nb,250", "value,id\n1,a\n250,b"])(
  "%j may be cut off in a pipe, and is whole in a file",
  async (content) => {
    expect(await read(content, { isPipe: true })).toMatch(/^line 3: the pipe ends .*--as-written/);
    expect(await read(content, { isPipe: true, asWritten: true })).toBe("a=1,b=250");
    expect(await read(content)).toBe("a=1,b=250");
  },
);

it.each([
  "id,value\na,250\n",
  "id,value\ra,250\r",
  "id,value\na,250\n ",
  'id,value\na,"250"',
  "id,value,note\na,250,ren",
  '{"id":"a","value":250}',
])("the pipe %j proves that its last vote is whole", async (content) => {
  expect(await read(content, { isPipe: true })).toBe("a=250");
});

it.each([
  ["id,value,fee\npay-1,900,2\npay-2,1,500\n", "pay-1=900,pay-2=1", [2, 3]],
  ["id,value,gebühr\na,1,500\nb,2000,150\n", "a=1,b=2000", [2, 3]],
  ["id,value,invoice\na,25,101\nb,40,102\n", "a=25,b=40", [2, 3]],
  ["id,value,account,note\na,1,176,rent\n", "a=1", [2]],
  ["id,value,net\na,25,500.00\nb,4000,9.50\n", "a=25,b=4000", [2]],
  ["id,value,note\na,1,500 EUR\nb,2,500€\n", "a=1,b=2", [2, 3]],
  ["id,value,note\na,1,500 tokens\nb,2,500EUR\nc,3,500円\n", "a=1,b=2,c=3", [2, 3, 4]],
  ["id,value,note\na,1,500.-\nb,2,500/-\nc,3,500\u00a0€\n", "a=1,b=2,c=3", [2, 3, 4]],
  ["id,value,address\na,1,100 Main Street\nb,2,500 USDT0\n", "a=1,b=2", [2, 3]],
  ["id,fee,value,note\na,USD 1,200,7\nb,R$1,300,7\n", "a=200,b=300", [2, 3]],
  ["id,value,fee,tax\na,1,50,000\n", "a=1", [2]],
  ["id,gross,value,fee\na,$1,500,1200\n", "a=500", [2]],
  ['id,value,fee,n\na,1,500,"1"\n', "a=1", [2]],
  ["id,first,last,value,invoice\na,Jo, Doe,25,7\n", "a=25", [2]],
  ['id,name,hours,value,fee\na,Al,8,"9000",5000\nb,Doe,Jo,12,0x5dc\n', "a=9000,b=12", [3]],
  ["id,value,date,note\na,1,250,2026-01-02\nb,2,250,2026-01-02\n", "a=1,b=2", [2, 3]],
  ["id,value,currency\na,2,500\nb,9,050\nc,2,050\n", "a=2,b=9,c=2", [2, 3, 4]],
  ["id,value,currency\na,1,101\nb,1,102\n", "a=1,b=1", [2, 3]],
  ["id,value,account,invoice\na,153,300,491\n", "a=153", [2]],
  ["id,value,account\na,7,\nb,1,500\n", "a=7,b=1", [3]],
  ["id,value,invoice\na,1,250\n", "a=1", [2]],
  ["id,value,invoice\na,1,250\nb,25,102\nc,40,103\n", "a=1,b=25,c=40", [2, 3, 4]],
  ["id,value,fee\na,2000,150\nb,1,050\nc,3000,200\n", "a=2000,b=1,c=3000", [2, 3, 4]],
  ["id,value,branch\na,25,000\nb,40,0012\n", "a=25,b=40", [2, 3]],
  ["id,gross,value,ref\na,1,500,1200\n", "a=500", [2]],
  ["id,first, last,value,ref\na,Jo, Doe,1,1500\n", "a=1", [2]],
  ["id,name,n,value,x\na,Al,8,9,p\nb,Doe,Jo,12,15\nc,Bo,9,7,q\n", "a=9,b=12,c=7", [3]],
])(
  "%j is refused with line, cause and flag, and the flag reads it",
  async (content, votes, lines) => {
    expect((await readFile(content)).error).toEqual(
      lines.map((line) => expect.stringMatching(`^line ${line}: ".*" may be one .*--as-written`)),
    );
    expect(await read(content, { asWritten: true })).toBe(votes);
  },
);

it.each([
  ["id,value,note\na,12,50\n", "12,50", "a=12"],
  ["id,value,note\na,0,99\n", "0,99", "a=0"],
  ["id,value,note\na,1200,5\n", "1200,5", "a=1200"],
  ["id,value,note\na,12,50 EUR\n", "12,50 EUR", "a=12"],
  ["id,value,note\na,12,50€\n", "12,50€", "a=12"],
  ["id,value,note\na,0,500\n", "0,500", "a=0"],
  ["id,value,note\na,0,0015 ETH\n", "0,0015 ETH", "a=0"],
  ["id,value,note\na,1,2345 ETH\n", "1,2345 ETH", "a=1"],
  ["id,value,note\na,12,500000\n", "12,500000", "a=12"],
  ["id,value,note\na,1234,567\n", "1234,567", "a=1234"],
  ["id,value,note\na,1500,000\n", "1500,000", "a=1500"],
  ["id,value,note\na,12,0050\n", "12,0050", "a=12"],
  ["id,value,note\na,1,25E+18\n", "1,25E+18", "a=1"],
  ["id,value,note\na,1,5e3\n", "1,5e3", "a=1"],
  ["id,value,note\na,12,50 for 12 months\n", "12,50 for 12 months", "a=12"],
  ["id,value,invoice\na,25,1001\n", "25,1001", "a=25"],
  ["id,value,note,ref\na,12,50,rent\n", "12,50", "a=12"],
  ["value,id,note\n12,50,pay-2\n", "12,50", "50=12"],
  ["id,fee,value,note\na,EUR 1.234,56,700\n", "EUR 1.234,56", "a=56"],
])("a decimal comma may have split %j", async (content, number, asWritten) => {
  expect(await read(content)).toMatch(`line 2: "${number}" may be one number with a decimal comma`);
  expect(await read(content, { asWritten: true })).toBe(asWritten);
});

it.each([
  ["id,value\na,1,500\n", /^line 2: it has more cells/],
  ['id,value,note\na,"1,500",\n', /^line 2: .*separator/],
  ["id,value,note\na,1,500\na,2,500\n", /^line 3: a has two values/],
  ["id,value,note\na,1,500\nTotal,1,500\n", /^line 3: .*sum/],
  ['id,note,value\na,",1\nb,",2\n', /^line 2: a quote/],
])("%j is refused even if rows are taken as written", async (content, problem) => {
  expect(await read(content, { asWritten: true })).toMatch(problem);
});

it("counts the ambiguous rows that it does not show, because the flag would cast them too", async () => {
  const rows = Array.from({ length: 50 }, (_, at) => `a${at},1,500\n`).join("");
  expect(await read(`id,value,note\n${rows}`)).toMatch(/line 21: "1,500".*,and 30 more$/);
});

it("says how to go on with a doubted row, and both ways work", async () => {
  expect(await read("id,value,note\na,1,500\n")).toMatch(/without commas, and end .* quotes: "1"/);
  expect(await read("id,value,note\na,1500,\n")).toBe("a=1500");
  expect(await read('id,value,note\na,"1",500\n')).toBe("a=1");
});

it("names a comment above JSON Lines, and asks for no header", async () => {
  expect(await read('// exported\n{"id":"a","value":1}\n')).toMatch(/^line 1: it /);
});

it.each([
  [`id,value,note\na,1,"${`${"x".repeat(999)}\n`.repeat(300)}`, /^line 2: a quote is misplaced/],
  ['```json\n{"id":"a","value":1}\n```\n', /^line 1: it is a Markdown code fence/],
  ["```csv\nid,value\na,1\n```\n", /^line 4: it is a Markdown code fence/],
  ['Votes\n{"id":"a","value":1}\n', /^line 2: it looks like JSON Lines/],
  ['{"id":"a","value":NaN}\n', /^line 1: .* JSON has no NaN or Infinity/],
  ['{"id":"a","value":Infinity}\n', /^line 1: .* JSON has no NaN or Infinity/],
  ['{"id":"a","value": -Infinity}\n', /^line 1: .* JSON has no NaN or Infinity/],
  ['{"id":"a","value":None}\n', /^line 1: .* write true, false or null/],
])("a refusal names its true cause: %#", async (content, cause) => {
  expect(await read(content)).toMatch(cause);
});
