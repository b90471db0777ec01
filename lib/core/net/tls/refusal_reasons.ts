// Pure
/** Turns the errors of failed TLS handshakes into sentences that say what is wrong. */

type Reasons = readonly (readonly [RegExp, string])[];

const foreign =
  /UNABLE_TO_(VERIFY|GET)|SELF_SIGNED|CERT_SIGNATURE|BadSignature/;
const foreignAlert = /ALERT_(UNKNOWN_CA|CERTIFICATE_UNKNOWN|DECRYPT_ERROR)/;
const plaintext = /WRONG_VERSION_NUMBER|HTTP_REQUEST|PACKET_LENGTH_TOO_LONG/;

export const clientExpired = "the client's certificate has expired";
export const clientTooEarly = "the client's certificate is not valid yet";
export const clientPlain =
  "the client sent plaintext to a TLS port; use https://";
export const serverPlain = "the server answered in plaintext; use http://";
const serverExpired = "the server's certificate has expired";
const clientMissing = "the client has no certificate, and the server needs one";
const clientForeign =
  "the server does not trust the authority of the client's certificate";
const serverForeign =
  "the client does not trust the authority of the server's certificate";

const atServer: Reasons = [
  [/DID_NOT_RETURN_A_CERTIFICATE/, clientMissing],
  [/CERT_HAS_EXPIRED/, clientExpired],
  [/CERT_NOT_YET_VALID/, clientTooEarly],
  [foreign, clientForeign],
  [/ALERT_CERTIFICATE_EXPIRED/, serverExpired],
  [foreignAlert, serverForeign],
  [plaintext, "the client sent plaintext to a TLS port; it must use https://"],
];

const atClient: Reasons = [
  [/CERTIFICATE_REQUIRED|CertificateRequired/, clientMissing],
  [/ALERT_CERTIFICATE_EXPIRED/, clientExpired],
  [foreignAlert, clientForeign],
  [/CERT_HAS_EXPIRED/, serverExpired],
  [/CERT_NOT_YET_VALID/, "the server's certificate is not valid yet"],
  // Deno 2.9.6 has one code for both, and does not show the refused certificate.
  [/UNABLE_TO_VERIFY/, `${serverExpired}, or ${serverForeign}`],
  [foreign, serverForeign],
  [plaintext, serverPlain],
];

/** The reason for a server's log. Undefined if the client only left, as TCP probes do. */
export function reasonAtServer(
  code: string,
  message: string,
): string | undefined {
  if (/^(ECONN|EPIPE)/.test(code)) return undefined;
  return reasonIn(atServer, code, message) ?? `${code}: ${message}`;
}

/** The reason for a client's error. Undefined if the network failed and not TLS. */
export function reasonAtClient(
  code: string,
  message: string,
): string | undefined {
  return reasonIn(atClient, code, message) ??
    (/CERT|ALERT|PURPOSE/.test(code) ? message : undefined);
}

function reasonIn(
  reasons: Reasons,
  code: string,
  message: string,
): string | undefined {
  return reasons.find(([pattern]) => pattern.test(`${code} ${message}`))?.[1];
}
