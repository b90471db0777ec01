// Pure: no I/O, no clock, no randomness.
/**
 * Reads from a failure whose fault it is. Services, functions, closures, the kit and the `http` sink share these rules.
 *
 *   INVALID_ARGUMENT, or the status 422    record
 *   RESOURCE_EXHAUSTED, or 429             quota
 *   no connection, or a proxy's 404        server
 *   UNKNOWN, or 500                        either
 */
import { Code, type NoAnswer } from "./errors.ts";

export type Blame =
  /** The server reports that the request is invalid. */
  | "record"
  /** The server has got too much work. One record can be too much on its own. */
  | "quota"
  /** The server could not be reached, or did not look at the records. */
  | "server"
  /** The server, or a proxy in front of it, reports that it is down. */
  | "unavailable"
  /** The failure does not say who is at fault. */
  | "either";

/** What is known about a failed call or request. */
export interface Seen {
  readonly code?: Code | undefined;
  /** An HTTP status. It counts only without a code. */
  readonly status?: number | undefined;
  readonly noAnswer?: NoAnswer | undefined;
}

const byCode: Partial<Record<Code, Blame>> = {
  [Code.InvalidArgument]: "record",
  [Code.OutOfRange]: "record",
  [Code.ResourceExhausted]: "quota",
  [Code.Unavailable]: "unavailable",
  [Code.Unauthenticated]: "server",
};

const byStatus: readonly (readonly [Blame, readonly number[]])[] = [
  ["record", [400, 409, 413, 422]],
  ["quota", [429]],
  ["server", [401, 407]],
  ["unavailable", [408, 421, 423, 425, 502, 503, 504]],
];

/** A service that does not catch the error of an API's library passes on only its words. */
const quotaWords = new RegExp(
  [
    /quota(?!t)|throttl|overloaded|slow.?down|too.?many.?requests/,
    /(rate|usage).?limit|rate exceeded|resource.{0,10}exhausted/,
    /(tokens|requests|calls) (per|a) (sec|min|hour|day)/,
    /(?<=^|(status|code|error|http|answered|returned|: )\W{0,4})429\b/,
  ].map(({ source }) => source).join("|"),
  "g",
);

export function blame({ code, status, noAnswer }: Seen): Blame {
  if (noAnswer === "unsent" || noAnswer === "refused") return "server";
  if (noAnswer === "lost") return "either";
  // The status 404 of a proxy that has no route to the server.
  if (noAnswer === "proxy" && code === Code.Unimplemented) return "server";
  const stated = (code ? byCode[code] : ofStatus(status)) ?? "either";
  // A proxy does not know the records, so its error page is an outage.
  if (noAnswer === "proxy" && stated === "either") return "unavailable";
  // Only the service can blame a record. A stream is reset with the code of a quota if the text of its error is too long.
  const isOfService = stated === "record" || stated === "quota";
  return isOfService && noAnswer ? "either" : stated;
}

function ofStatus(status = 0): Blame | undefined {
  return byStatus.find(([, statuses]) => statuses.includes(status))?.[0];
}

/**
 * True if an error has the words of a quota. Words may set the pace of calls, but never the fate of a record. `sent`
 * gives the text of the records. A message can repeat their words, which then say nothing.
 */
export function namesQuota(message: string, sent?: () => string): boolean {
  const words = message.toLowerCase().match(quotaWords);
  if (!words) return false;
  const text = sent?.().toLowerCase() ?? "";
  return words.some((word) => !text.includes(word));
}
