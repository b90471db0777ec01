/** Checks the credentials of a request. The time of a comparison reveals no secret. */
import { RefusedRequest } from "./refused_request.ts";
import type { Sender } from "./request_tally.ts";

/** True if the value of `Authorization` has the token, or if no token is needed. */
export function hasToken(header: unknown, token: string | undefined): boolean {
  if (token === undefined) return true;
  return isSecret(tokenIn(header), token);
}

function tokenIn(header: unknown): string {
  return /^bearer +(.+)$/i.exec(String(header))?.[1] ?? "";
}

/** Guesses who has made a refused request. `isSigned` is undefined if the port needs no signature. */
export function senderOf(
  { method, headers }: Request,
  hasPath: boolean,
  token: string | undefined,
  isSigned?: boolean,
): Sender {
  const given = tokenIn(headers.get("authorization"));
  if (method !== "POST" && method !== "PUT") return "stranger";
  if (isSigned || token && isSecret(given, token)) return "familiar";
  const hasForm = token === undefined
    ? isSigned === undefined && !headers.has("origin")
    : given !== "";
  return hasPath && hasForm ? "plausible" : "unknown";
}

/** The number of steps depends only on the length of `given`. */
function isSecret(given: string, secret: string): boolean {
  let difference = given.length ^ secret.length;
  for (let at = 0; at < given.length; at++) {
    difference |= given.charCodeAt(at) ^ secret.charCodeAt(at % secret.length);
  }
  return difference === 0;
}

/** Refuses a request without the token, and that of a web page if the port needs no credentials. */
export function requireSender(
  headers: Headers,
  token: string | undefined,
  isSigned = false,
): void {
  if (token !== undefined && !hasToken(headers.get("authorization"), token)) {
    throw new RefusedRequest(401, "The bearer token is missing or wrong");
  }
  // Otherwise any web page could post to a port on its visitor's machine.
  if (!token && !isSigned && headers.get("origin") !== null) {
    throw new RefusedRequest(403, 'Requests of web pages need a "token"');
  }
}
