export { type Need, NEEDS, type Problem, Problems } from "@quorate/runtime";
