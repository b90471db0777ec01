/** Decides by the status of an HTTP answer who is at fault: the server, the options or the record. */
import { Code, ConveyorError } from "../../../base/errors.ts";
import { throughOwnProxy } from "../../../base/own_proxy.ts";
import { unknownFault } from "../sink/unknown_fault.ts";
import { httpErrorCharsMax } from "./limits.ts";
import { type Blame, blame } from "../../../base/blame.ts";

export interface Answer {
  /** The scheme, host and port of the server. The rest of a URL can be a secret. */
  readonly origin: string;
  readonly ok: boolean;
  readonly status: number;
  readonly headers: Headers;
  readonly body: Uint8Array;
}

const decoder = new TextDecoder();

const codes: Readonly<Record<Blame, Code>> = {
  record: Code.InvalidArgument,
  quota: Code.Unavailable,
  server: Code.FailedPrecondition,
  unavailable: Code.Unavailable,
  either: unknownFault,
};

/** True if the same request may pass later. */
export function isTemporary(status: number): boolean {
  return status >= 500 || codeOfStatus(status) === Code.Unavailable;
}

/** The code for a failed write. A status such as 403, 404 or 500 can be about one record or all. */
export function codeOfStatus(status: number): Code {
  return codes[status < 400 ? "server" : blame({ status })];
}

/** The code for a failed request to a server that can refuse a record with its status. */
export function codeOfAnswer(answer: Answer): Code {
  const { status } = answer;
  // A gateway got no answer. The server may be down, or too slow for this request, or crash at it.
  if (status === 502 || status === 504) return Code.DeadlineExceeded;
  return isAboutTransport(answer) ? unknownFault : codeOfStatus(status);
}

/** Servers also answer 400 to plain text on a port for TLS, and to a compression that they lack. */
export function isAboutTransport(answer: Answer): boolean {
  return answer.status === 400 &&
    /HTTPS (port|server)|content-encoding/i.test(textOf(answer));
}

/** The code for a failed write to a server that has another way to refuse a record. */
export function bulkCode(status: number): Code {
  const code = codeOfStatus(status);
  return code === Code.InvalidArgument && status !== 413 ? unknownFault : code;
}

/** The code for a request that no record can be blamed for. 413 asks for smaller batches. */
export function blamelessCode(status: number): Code {
  if (isTemporary(status)) return Code.Unavailable;
  return status === 413 ? Code.InvalidArgument : Code.FailedPrecondition;
}

export function textOf({ body }: Answer): string {
  return decoder.decode(body);
}

/** The error for a failed request, with the server's words. */
export function answerError(
  answer: Answer,
  code: Code = codeOfStatus(answer.status),
  words: string = textOf(answer),
): ConveyorError {
  const { origin, status, headers } = answer;
  const reason = status >= 300 && status < 400 && headers.has("location")
    ? `redirects are not followed, found one to ${headers.get("location")}`
    : words;
  const line = reason.slice(0, httpErrorCharsMax).toWellFormed()
    .replace(/[\s\p{Cc}]+/gu, " ").trim();
  // The mark also lets the router find a secret that was cut.
  const mark = reason.length > httpErrorCharsMax ? "…" : "";
  const route = throughOwnProxy(origin, status);
  return new ConveyorError(
    code,
    `${origin} answered ${status}${route}${line && `: ${line}${mark}`}`,
  );
}

export function isWebPage(answer: Answer): boolean {
  if (answer.body.length === 0) return false;
  const start = textOf({ ...answer, body: answer.body.subarray(0, 256) });
  return /^\s*<(!doctype )?html/i.test(start);
}

/** Throws if a web page has come as a success, as from the port of a console or a proxy's login. */
export function refuseWebPage(answer: Answer, option: string): Answer {
  if (!answer.ok || !isWebPage(answer)) return answer;
  throw answerError(
    answer,
    Code.FailedPrecondition,
    `a web page; set "${option}" to the address of the API`,
  );
}

/** The members of a body that is a JSON object. Any other body, such as a form, has none. */
export function membersOf(
  { body }: Pick<Answer, "body">,
): Readonly<Record<string, unknown>> {
  try {
    return Object(JSON.parse(new TextDecoder().decode(body)));
  } catch {
    return {};
  }
}
