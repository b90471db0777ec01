// Pure: no I/O, no clock, no randomness.
/**
 * Reads from a failure whose fault it is. Services, functions, closures, the kit and the `http` sink share these rules.
 *
 *   INVALID_ARGUMENT, or the status 422    record
 *   UNKNOWN "Error code: 429"              quota
 *   UNKNOWN "cannot parse 'my quota'"      either, if the record has the word "quota"
 *   no connection, or a proxy's 404        server
 */
import { Code, type NoAnswer } from "./errors.ts";

/** Only `record` and `server` are certain. For the others, a stage tests whether other records pass. */
export type Blame =
  /** The server reports that the request is invalid. */
  | "record"
  /** The server has got too much work. One record can be too much on its own. */
  | "quota"
  /** The server could not be reached, or did not look at the records. */
  | "server"
  /** The server, or a proxy in front of it, reports that it is down. */
  | "unavailable"
  /** The server reports that it cannot do this work now. */
  | "unable"
  | "either";

/** What is known about a failed call or request. */
export interface Seen {
  readonly code?: Code | undefined;
  /** An HTTP status. It counts only without a code. */
  readonly status?: number | undefined;
  readonly noAnswer?: NoAnswer | undefined;
  readonly message?: string | undefined;
  /** The text of the records. A message can repeat their words, which then say nothing. */
  readonly sent?: (() => string) | undefined;
}

const byCode: Partial<Record<Code, Blame>> = {
  [Code.InvalidArgument]: "record",
  [Code.OutOfRange]: "record",
  [Code.ResourceExhausted]: "quota",
  [Code.Unavailable]: "unavailable",
  [Code.Aborted]: "unable",
  [Code.Canceled]: "unable",
  [Code.Unauthenticated]: "unable",
  [Code.Unimplemented]: "unable",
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

/** How the libraries of gRPC refuse a large message. Their code is that of a quota. */
const tooLarge =
  /larger than max|message.{0,40} (exceeds (the )?maximum|too (large|big))/i;

export function blame(seen: Seen): Blame {
  const { code, status, noAnswer, message = "" } = seen;
  if (noAnswer === "unsent" || noAnswer === "refused") return "server";
  if (noAnswer === "lost") return "either";
  // The status 404 of a proxy that has no route to the server.
  if (noAnswer === "proxy" && code === Code.Unimplemented) return "server";
  const stated = (code ? byCode[code] : ofStatus(status)) ?? "either";
  // A proxy does not know the records.
  if (stated === "record") return noAnswer ? "either" : "record";
  if (namesQuota(seen)) return "quota";
  // A stream is also reset with this code if the text of its error is too long.
  const isOfSize = stated === "quota" && (noAnswer || tooLarge.test(message));
  return isOfSize ? "unable" : stated;
}

function ofStatus(status = 0): Blame | undefined {
  return byStatus.find(([, statuses]) => statuses.includes(status))?.[0];
}

/** True if a refusal says that its request does not fit, so that no wait for a quota can help. */
export function namesSize(message: string): boolean {
  return /memory|\boom\b|too (large|big|long)/i.test(message) &&
    !namesQuota({ message });
}

function namesQuota({ message = "", sent }: Seen): boolean {
  const words = message.toLowerCase().match(quotaWords);
  if (!words) return false;
  const text = sent?.().toLowerCase() ?? "";
  return words.some((word) => !text.includes(word));
}
