import { createHmac } from "node:crypto";

/** The token with which one service can be called through the sidecar that has `secret`. */
export function serviceToken(secret: string, serviceName: string): string {
  const proof = createHmac("sha256", secret).update(serviceName);
  return `${encodeURIComponent(serviceName)}/${proof.digest("base64url")}`;
}

/** The name that a token claims. Empty if the token has another form. */
export function serviceNameIn(token: string): string {
  try {
    return decodeURIComponent(token.split("/")[0]!);
  } catch {
    return "";
  }
}
