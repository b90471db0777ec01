/** Names a text that may be long, or may have a secret. */
import { hash } from "node:crypto";

/** 48 bits of SHA-256, in hex. It is stored, so it must not change. */
export function shortDigest(text: string): string {
  return hash("sha256", text).slice(0, 12);
}
