// Pure: no I/O, no clock, no randomness.
/**
 * The table of advice for errors. Advice is appended to the message, as people search for the original words.
 *
 * - `connect ECONNREFUSED 127.0.0.1:5432` is a library's whole phrase, and gets "Nothing listens at this address".
 * - `relation "connection refused" does not exist` gets nothing, because quoted text is a user's.
 * - A row without phrases is chosen by the code that knows the facts, such as the duration of a call.
 */

export interface Advice {
  readonly text: string;
  /** How the libraries of connectors word the cause. A single word could be a user's name for something. */
  readonly phrases?: readonly RegExp[];
}

export const advice = {
  refused: {
    text:
      "Nothing listens at this address: check the host and the port, and that the server runs",
    phrases: [
      /connect ECONNREFUSED/,
      /Connection refused \(os error/,
      // Windows translates its words, so only its number counts.
      /\(os error 10061\)/,
      /\d: connection refused$/,
    ],
  },
  unknownHost: {
    text: "The host name is unknown: check its spelling, and the router's DNS",
    phrases: [
      /(getaddrinfo|query\w+) (ENOTFOUND|EAI_AGAIN)/,
      /failed to lookup address information/,
    ],
  },
  unreachable: {
    text: "The host does not answer: check the address and the firewall",
    phrases: [
      /(connect|read|write) (ETIMEDOUT|EHOSTUNREACH|ENETUNREACH)/,
      /(No route to host|Network is unreachable) \(os error/,
    ],
  },
  unknownAuthority: {
    text:
      'The certificate is from an unknown authority: name that authority in "tls.ca"',
    phrases: [
      /invalid peer certificate: UnknownIssuer/,
      /[:.] self[- ]signed certificate in certificate chain/,
      /unable to get local issuer certificate/,
    ],
  },
  // The runtime has the phrases of the next two rows for several faults.
  unverified: {
    text:
      'The certificate has expired, lacks the usage serverAuth, or is from an unknown authority: issue it again, or name that authority in "tls.ca"',
    phrases: [/unable to verify the first certificate/],
  },
  selfSigned: {
    text:
      'The certificate is self-signed, or has CA:TRUE: name a self-signed one in "tls.ca", and issue any other again with basicConstraints=CA:FALSE',
    phrases: [
      /invalid peer certificate: \S*CaUsedAsEndEntity/,
      /[:.] self[- ]signed certificate/,
    ],
  },
  version1: {
    text:
      "A certificate has X.509 version 1: issue it again with an extension, such as subjectAltName=DNS:HOST",
    phrases: [/invalid peer certificate: \S*UnsupportedCertVersion/],
  },
  otherName: {
    text:
      "The certificate is for another name: dial the server by a name that it has",
    phrases: [
      /invalid peer certificate: (NotValidForName|certificate not valid for name)/,
      /does not match certificate's altnames/,
    ],
  },
  noTls: {
    text:
      "The server does not use TLS on this port: check the port, or turn TLS off",
    phrases: [
      /corrupt message of type InvalidContentType/,
      /SSL routines:\w*:wrong version number/,
    ],
  },
  timeout: {
    text:
      'If a call needs more time, raise "retry.attempt_timeout" of the stage',
  },
  singleRecords: {
    text:
      'Calls have one record until the first one passes. If the service needs several, set "batch.max_records" of the stage',
  },
  largeRequest: {
    text:
      "Raise the limit of the service: grpc.max_receive_message_length in Python, grpc.MaxRecvMsgSize in Go, " +
      "maxInboundMessageSize in Java, or messageBytesMax in TypeScript",
  },
  blocked: {
    text:
      'Mend the code or the server, or set "on_error: dead_letter" on the stage to go on without the record',
  },
} as const satisfies Record<string, Advice>;

const rows: readonly Advice[] = Object.values(advice);

const quoted = /"[^"]*"|`[^`]*`|(?<!\w)'[^']*'/g;
/** What follows is the body of an HTTP answer, or the values of a row. */
const startOfData = / answered \d{3}|\)=\(|Failing row contains/;

export function withAdvice(message: string, { text }: Advice): string {
  return message.includes(text) ? message : `${message}. ${text}`;
}

/** Adds advice to the error of a connector. `own` has the phrases of its own library. Idempotent. */
export function withAdviceByPhrase(
  message: string,
  own: readonly Advice[] = [],
): string {
  const [words = ""] = message.replace(quoted, '""').split(startOfData, 1);
  const row = [...own, ...rows].find(({ phrases }) =>
    phrases?.some((phrase) => phrase.test(words))
  );
  return row ? withAdvice(message, row) : message;
}

/** Takes a message apart again, as a problem shows its next step in a place of its own. */
export function splitAdvice(
  message: string,
): { readonly detail: string; readonly nextStep?: string } {
  const row = rows.find(({ text }) => message.endsWith(`. ${text}`));
  if (row === undefined) return { detail: message };
  return {
    detail: message.slice(0, -`. ${row.text}`.length),
    nextStep: row.text,
  };
}
