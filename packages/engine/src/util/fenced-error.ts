export { FencedError, throwIfFenced } from "@quorate/runtime";
