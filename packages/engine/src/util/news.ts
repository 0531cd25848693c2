export { News } from "@quorate/runtime";
