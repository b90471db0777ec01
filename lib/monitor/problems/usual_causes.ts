/**
 * Recognizes the usual causes of a failure, for the next step and for the history. Most messages come from other
 * systems, so only their words tell. They can quote a record or a secret anywhere, so only known phrases are kept.
 */
import type { Finding } from "./finding.ts";

interface UsualCause {
  readonly phrases: RegExp;
  readonly nextStep: string;
}

const status = "(?:HTTP|status|answered|answered with)";
const name = '"[\\w.-]{1,64}"';

/** The first matching cause gives the next step. */
const usualCauses: readonly UsualCause[] = [
  usual(
    'Start the service, and check that "conveyor services" lists it as healthy',
    `no (?:healthy instance of|pod has a working) service ${name}`,
    "no healthy instance|no service has joined",
  ),
  usual(
    'Repair or speed up the stages behind the buffer, or raise its "max_bytes"',
    "buffer is full",
  ),
  usual(
    "Free some space on the disk, or enlarge it",
    "no space left|ENOSPC|disk (?:is )?full|disk quota",
  ),
  usual(
    "Correct the password or token of the stage, or renew it at the server",
    `authentication failed|UNAUTHENTICATED|WRONGPASS|NOAUTH|${status} 401`,
    "authorization violation|access denied for user",
  ),
  usual(
    "Give the stage's user the right that the error names",
    `(?:permission|access)[ _]denied|EACCES|NOPERM|${status} 403`,
  ),
  usual(
    "Renew the server's certificate, or give the stage the authority that signed it",
    "certificate",
  ),
  usual(
    "Stop the program that has the port, or choose another port",
    "address already in use|EADDRINUSE",
  ),
  usual(
    "Correct the name of the host, or its entry in DNS",
    "failed to lookup address|ENOTFOUND|EAI_AGAIN",
  ),
  usual(
    "Lower the load on the server, or raise its limit",
    `too many (?:connections|clients|requests)|${status} 429`,
  ),
  usual(
    "Make the target writable, or give the stage the address of the primary",
    "read-?only",
  ),
  usual(
    "Create what is missing, or correct its name in the pipeline",
    `does(?: not|n't) exist|no such (?:file|table|column)|${status} 404`,
    "(?:not|is) a directory",
  ),
  usual(
    "Change the constraint at the target, or correct the record with a function",
    "violates (?:check|unique|foreign key|not-null)|constraint failed",
  ),
  usual(
    "Start the server, or correct its address in the pipeline",
    "connection refused|ECONNREFUSED|EHOSTUNREACH|cannot connect",
  ),
  usual(
    "Check whether the service or server hangs, or waits for a lock",
    "no answer|timed out|timeout|ETIMEDOUT|DEADLINE_EXCEEDED",
    "deadlock|is locked",
  ),
  usual(
    "Find out in the log of the service or server why it fails",
    `connection (?:reset|closed|lost)|ECONNRESET|${status} 5\\d\\d`,
    "shutting down|starting up|maintenance",
  ),
];

/** Also the phrases without a next step of their own, and the names of what has failed. */
const known = anyOf([
  ...usualCauses.map(({ phrases }) => phrases.source),
  `${status} 4\\d\\d|out of memory|too large|a mirror needs every record`,
  "(?:Type|Range|Reference|Syntax)Error",
  `(?:service|group|database|relation|table|constraint|stream|topic|bucket) ${name}`,
]);
const phrasesMax = 5;

/** The cause is like `UNAVAILABLE, no healthy instance of service "billing"`. */
export function explained(
  { code, message }: { readonly code: string; readonly message: string },
): Pick<Finding, "cause" | "detail" | "nextStep"> {
  const found = [...new Set(message.match(known))].slice(0, phrasesMax);
  const causeIn = (text: string) =>
    usualCauses.find(({ phrases }) => text.match(phrases));
  return {
    cause: [code, ...found].join(", "),
    detail: message,
    nextStep: (causeIn(message) ?? causeIn(code))?.nextStep,
  };
}

function usual(nextStep: string, ...phrases: string[]): UsualCause {
  return { nextStep, phrases: anyOf(phrases) };
}

function anyOf(phrases: readonly string[]): RegExp {
  return new RegExp(`\\b(?:${phrases.join("|")})(?!\\w)`, "gi");
}
