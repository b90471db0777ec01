/** Checks the credentials of a request. Digests are compared, so the time reveals no secret. */
import { createHmac } from "node:crypto";
import { digest } from "./digest.ts";

/** True if the value of `Authorization` has the token, or if no token is needed. */
export function hasToken(header: unknown, token: string | undefined): boolean {
  if (token === undefined) return true;
  const given = /^bearer +(.+)$/i.exec(String(header))?.[1] ?? "";
  return digest([given]) === digest([token]);
}

/** True if `header` is the HMAC-SHA256 of the body in hex or base64. It may begin with `sha256=`. */
export function isSigned(
  header: string | null,
  body: Uint8Array,
  secret: string,
): boolean {
  const given = digest([(header ?? "").replace(/^sha256=/, "")]);
  const hmac = createHmac("sha256", secret).update(body).digest();
  return [hmac.toString("hex"), hmac.toString("base64")]
    .some((text) => digest([text]) === given);
}
