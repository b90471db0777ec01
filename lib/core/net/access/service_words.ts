// Pure
/**
 * Decides what a reader without the right to see records gets of a text, in each answer and on the dashboard. The words
 * of a service, a function or a database can quote a record. So such a reader gets the code, and the phrases that the router knows:
 *
 *   UNAVAILABLE: Cannot call "/…/WriteBatch": timeout at card 4111
 *   UNAVAILABLE, timeout (only an operator sees the whole error)
 */
import type { ListedProblem } from "../../../../proto/messages/router.ts";
import type { ProblemKind } from "../../monitoring/problems/kinds.ts";
import {
  knownPhrases,
  plainDetails,
  withoutQuotedNames,
} from "../../monitoring/problems/usual_causes.ts";
import { usualWaits } from "../../records/table_waits.ts";
import type { TextClass } from "./text_classes.ts";

const note = "only an operator sees the whole error";

/** The message that has the text. Only a detail depends on it. */
export type TextHolder = Partial<Pick<ListedProblem, "kind" | "code">>;

type Filter = (text: string, holder: TextHolder) => string;

const filters: Readonly<Record<TextClass, Filter | "whole">> = {
  own: "whole",
  configured: "whole",
  "caller's": "whole",
  filtered: "whole",
  error: (text) => errorWithoutWords(text),
  trouble: troubleWithoutWords,
  wait: waitWithoutWords,
  problem: withoutQuotedNames,
  detail: detailWithoutWords,
};

export function isShownWhole(textClass: TextClass | undefined): boolean {
  return textClass !== undefined && filters[textClass] === "whole";
}

/** Nothing is left of a text without a class. */
export function shownText(
  textClass: TextClass | undefined,
  text: string,
  holder: TextHolder = {},
): string {
  if (textClass === undefined) return text && note;
  const filter = filters[textClass];
  return filter === "whole" ? text : filter(text, holder);
}

function errorWithoutWords(message: string, code = ""): string {
  if (message === "") return "";
  const known = [code, ...knownPhrases(message)].filter(Boolean).join(", ");
  const cause = withoutQuotedNames(known);
  return cause === "" ? note : `${cause} (${note})`;
}

/** The router writes the sidecar and the code before the message. A dead letter's place has only a code. */
const troubleForm = /^(sidecar \S+: )?([\w.-]+)(?:: (.*))?$/s;

function troubleWithoutWords(trouble: string): string {
  const [, place = "", code, message] = troubleForm.exec(trouble) ?? [];
  if (code === undefined) return errorWithoutWords(trouble);
  return message ? place + errorWithoutWords(message, code) : trouble;
}

function waitWithoutWords(wait: string): string {
  const isUsual = Object.values<string>(usualWaits).includes(wait);
  return isUsual ? wait : errorWithoutWords(wait);
}

/** Conveyor writes the detail of these kinds, unless the problem has a code. The detail of any other kind counts as an error. */
const kindsWithOwnDetail: readonly ProblemKind[] = [
  "buffer_filling",
  "clients_refused",
  "dead_letters",
  "dead_letters_half_full",
  "gap",
  "no_news",
  "other_history",
  "pushed_while_paused",
  "pushed_without_pipeline",
  "room_short",
  "router_unfit",
  "source_behind",
  "source_held",
  "source_starved",
  "stage_unplaced",
  "tokens_invalid",
];

function detailWithoutWords(
  detail: string,
  { kind, code }: TextHolder,
): string {
  if (Object.values<string>(plainDetails).includes(detail)) return detail;
  const isOwn = code === undefined &&
    kindsWithOwnDetail.includes(kind as ProblemKind);
  return isOwn ? detail : errorWithoutWords(detail, code);
}
