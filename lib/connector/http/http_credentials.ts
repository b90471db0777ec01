/** Checks the credentials of a request. The time of a comparison reveals no secret. */

/** True if the value of `Authorization` has the token, or if no token is needed. */
export function hasToken(header: unknown, token: string | undefined): boolean {
  if (token === undefined) return true;
  const given = /^bearer +(.+)$/i.exec(String(header))?.[1] ?? "";
  return isSecret(given, token);
}

/** The number of steps depends only on the length of `given`. */
function isSecret(given: string, secret: string): boolean {
  let difference = given.length ^ secret.length;
  for (let at = 0; at < given.length; at++) {
    difference |= given.charCodeAt(at) ^ secret.charCodeAt(at % secret.length);
  }
  return difference === 0;
}
