// Pure
/**
 * Describes a failure for the list of problems. Most messages come from other systems, and can quote a record or a
 * secret anywhere. So the history keeps only known phrases. These phrases choose no advice.
 */
import { splitAdvice } from "../../../base/advice.ts";
import type { Finding } from "./finding.ts";

const name = '"[\\w.-]{1,64}"';
const named =
  `(?:service|group|database|relation|table|constraint|stream|topic|bucket) ${name}`;
const phrases = [
  `no (?:healthy instance of|pod has a working) service ${name}`,
  "no healthy instance|no service has joined|buffer is full",
  "no space left|ENOSPC|disk (?:is )?full|disk quota",
  "authentication failed|UNAUTHENTICATED|WRONGPASS|NOAUTH",
  "authorization violation|access denied for user",
  "(?:permission|access)[ _]denied|EACCES|NOPERM|certificate",
  "address already in use|EADDRINUSE",
  "failed to lookup address|ENOTFOUND|EAI_AGAIN",
  "too many (?:connections|clients|requests)|read-?only",
  "does(?: not|n't) exist|no such (?:file|table|column)|(?:not|is) a directory",
  "violates (?:check|unique|foreign key|not-null)|constraint failed",
  "connection (?:refused|reset|closed|lost)|cannot connect",
  "ECONNREFUSED|EHOSTUNREACH|ECONNRESET",
  "no answer|timed out|timeout|ETIMEDOUT|DEADLINE_EXCEEDED",
  "deadlock|is locked|shutting down|starting up|maintenance",
  "(?:HTTP|status|answered|answered with) [45]\\d\\d",
  "out of memory|too large|a mirror needs every record",
  "(?:Type|Range|Reference|Syntax)Error",
  named,
];
const known = new RegExp(`\\b(?:${phrases.join("|")})(?!\\w)`, "gi");
const namedInCause = new RegExp(`(?:^|, )${named}`, "gi");
const phrasesMax = 5;

/** The details that a problem of any kind can have. */
export const plainDetails = {
  over: "it seems to be over",
  interrupted: "it was open when the router stopped",
} as const;

export function knownPhrases(message: string): string[] {
  return [...new Set(message.match(known))].slice(0, phrasesMax);
}

/** `text` has causes. A name that another system has quoted can be a value of a record. */
export function withoutQuotedNames(text: string): string {
  return text.replace(namedInCause, "").replace(/^, /, "");
}

/** The cause is like `UNAVAILABLE, no healthy instance of service "billing"`. */
export function explained(
  failure: {
    readonly code: string;
    readonly message: string;
    readonly nextStep?: string;
    readonly related?: Finding["related"];
  },
): Pick<Finding, "cause" | "code" | "detail" | "nextStep" | "related"> {
  const { code, message, related } = failure;
  const { detail, nextStep = failure.nextStep } = splitAdvice(message);
  const cause = [code, ...knownPhrases(detail)].join(", ");
  return { cause, code, detail, nextStep, ...related && { related } };
}
