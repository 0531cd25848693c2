import type { Style } from "../../shell/terminal.ts";

export const paintGrade = (grade: string, style: Style): string =>
  grade === "PROOF" ? style.bad(grade) : style.warn(grade);
