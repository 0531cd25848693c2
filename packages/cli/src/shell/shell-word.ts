/** The text as one word of a POSIX shell. It is quoted only if it must be. */
export { quote as shellWord } from "shlex";
