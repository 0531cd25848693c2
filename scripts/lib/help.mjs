// The help texts of the npm scripts, from the table in main.mjs.

const NAME_WIDTH = 18;

const rowOf = (name, { about }) => `${name.padEnd(NAME_WIDTH)}${about}\n`;

const partRows = ({ parts = {} }, indent) =>
  Object.entries(parts).map(([name, part]) => rowOf(indent + name, part));

/** Lists all scripts with their parts. */
export function overview(commands) {
  const rows = Object.entries(commands).flatMap(([name, command]) => [
    rowOf(`  ${name}`, command),
    ...partRows(command, "    "),
  ]);
  return `Usage: npm run SCRIPT -- [PART] [ARGUMENTS]
   or: node scripts/bootstrap.mjs SCRIPT [PART] [ARGUMENTS]

${rows.join("")}
Each script and part takes --help. Needs Node 26 or newer.
`;
}

/** The help of one script or part. */
export function helpOf(name, command) {
  const { about, parts, run } = command;
  const sentence = `${about[0].toUpperCase()}${about.slice(1)}.`;
  if (parts === undefined) return `Usage: npm run ${name}\n\n${sentence}\n`;
  return `Usage: npm run ${name} -- ${run ? "[PART]" : "PART"} [ARGUMENTS]

${sentence}

${run ? "With a part it does that instead:" : "Parts:"}
${partRows(command, "  ").join("")}
Each part takes --help. For all scripts: node scripts/bootstrap.mjs --help
`;
}
