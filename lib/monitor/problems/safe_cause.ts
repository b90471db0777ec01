/**
 * Describes a failure for the history. A message can quote a record or a secret anywhere, so only known phrases of it
 * are kept.
 */
const phrases = [
  "connection (?:refused|reset|closed|lost)",
  "E(?:CONNREFUSED|CONNRESET|NOTFOUND|HOSTUNREACH|TIMEDOUT|NOSPC)",
  "cannot connect",
  "failed to lookup address",
  "no healthy instance",
  "no answer",
  "timed out",
  "timeout",
  "(?:HTTP|status|answered|answered with) [45]\\d\\d",
  "authentication failed",
  "(?:permission|access) denied",
  "certificate",
  "too many (?:connections|clients|requests)",
  "shutting down",
  "read-only",
  "deadlock",
  "does not exist",
  "no such (?:file|table|column)",
  "(?:not|is) a directory",
  "no space left",
  "out of memory",
  "address already in use",
  "(?:check|unique|foreign key|not-null) constraint",
];
const known = new RegExp(`\\b(?:${phrases.join("|")})\\b`, "gi");
const phrasesMax = 3;

/** "UNAVAILABLE, connection refused". */
export function safeCause(
  { code, message }: { readonly code: string; readonly message: string },
): string {
  const found = [...new Set(message.match(known))].slice(0, phrasesMax);
  return [code, ...found].join(", ");
}
