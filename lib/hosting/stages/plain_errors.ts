// Pure: no I/O, no clock, no randomness.
/** Explains the errors of sockets, name lookups and TLS, which each library words in its own way. */
import type { Explanation } from "../../connector/definition.ts";

const explanations: readonly Explanation[] = [
  [
    /ECONNREFUSED|connection refused/i,
    "Nothing listens at this address: check the host and the port, and that the server runs",
  ],
  [
    /ENOTFOUND|EAI_AGAIN|failed to lookup address/,
    "The host name is unknown: check its spelling, and the router's DNS",
  ],
  [
    /ETIMEDOUT|E(HOST|NET)UNREACH|No route to host|Network is unreachable/,
    "The host does not answer: check the address and the firewall",
  ],
  [
    /UnknownIssuer|self[- ]signed certificate|unable to (verify the first|get local issuer)/i,
    'The certificate is from an unknown authority: name that authority in "tls.ca"',
  ],
  [
    /NotValidForName|not valid for name|does not match certificate/,
    "The certificate is for another name: dial the server by a name that it has",
  ],
  [
    /InvalidContentType|wrong version number/i,
    "The server does not use TLS on this port: check the port, or turn TLS off",
  ],
];

/** Keeps the library's words, as people search for them. `own` has those of one connector. Idempotent. */
export function explained(
  message: string,
  own: readonly Explanation[] = [],
): string {
  const [, text] =
    [...own, ...explanations].find(([words]) => words.test(message)) ?? [];
  return !text || message.includes(text) ? message : `${message}. ${text}`;
}
