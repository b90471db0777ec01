/** Checks the credentials of a request. The time of a comparison reveals no secret. */
import { createHmac } from "node:crypto";

/** True if the value of `Authorization` has the token, or if no token is needed. */
export function hasToken(header: unknown, token: string | undefined): boolean {
  if (token === undefined) return true;
  const given = /^bearer +(.+)$/i.exec(String(header))?.[1] ?? "";
  return isSecret(given, token);
}

/** True if `header` is the HMAC-SHA256 of the body in hex or base64. It may begin with `sha256=`. */
export function isSigned(
  header: string | null,
  body: Uint8Array,
  secret: string,
): boolean {
  const given = (header ?? "").replace(/^sha256=/, "");
  const hmac = createHmac("sha256", secret).update(body).digest();
  return [hmac.toString("hex"), hmac.toString("base64")]
    .some((text) => isSecret(given, text));
}

/** The number of steps depends only on the length of `given`. */
function isSecret(given: string, secret: string): boolean {
  let difference = given.length ^ secret.length;
  for (let at = 0; at < given.length; at++) {
    difference |= given.charCodeAt(at) ^ secret.charCodeAt(at % secret.length);
  }
  return difference === 0;
}
