import { linkToDetail } from "./address.ts";

/** An id as a link to its dialog. It is never abbreviated, because ids may differ anywhere. */
export const IdLink = ({ txId }: { txId: string }) => <a class="id" href={linkToDetail("id", txId)}>{txId}</a>;

export const QuestionLink = ({ name }: { name: string }) => <a class="id" href={linkToDetail("question", name)}>{name}</a>;
