// Pure
/** Turns the errors of failed TLS handshakes into sentences that say what is wrong. */

type Reasons = readonly (readonly [RegExp, string])[];

const foreign =
  /UNABLE_TO_(VERIFY|GET)|SELF_SIGNED|CERT_SIGNATURE|BadSignature/;
const foreignAlert = /ALERT_(UNKNOWN_CA|CERTIFICATE_UNKNOWN|DECRYPT_ERROR)/;
const plaintext = /WRONG_VERSION_NUMBER|HTTP_REQUEST|PACKET_LENGTH_TOO_LONG/;

export type CertificateOwner = "client" | "server";

type Fault = "expired" | "tooEarly" | "version1" | "isAuthority" | "lacksUsage";

/** The sentences for the faults that a certificate can have by itself. */
export function certificateFaults(
  owner: CertificateOwner,
): Record<Fault, string> {
  const subject = `the ${owner}'s certificate`;
  const cure = "issue it again with the extension";
  return {
    expired: `${subject} has expired`,
    tooEarly: `${subject} is not valid yet`,
    version1:
      `${subject} has X.509 version 1, and needs version 3; ${cure} basicConstraints=CA:FALSE`,
    isAuthority:
      `${subject} has CA:TRUE, which is only for an authority; ${cure} basicConstraints=CA:FALSE`,
    lacksUsage:
      `${subject} is not for a ${owner}; ${cure} extendedKeyUsage=serverAuth,clientAuth`,
  };
}

const ofClient = certificateFaults("client");
const ofServer = certificateFaults("server");

export const clientPlain =
  "the client sent plaintext to a TLS port; use https://";
export const serverPlain = "the server answered in plaintext; use http://";
const clientMissing = "the client has no certificate, and the server needs one";
const clientForeign =
  "the server does not trust the authority of the client's certificate";
const serverForeign =
  "the client does not trust the authority of the server's certificate";

const atServer: Reasons = [
  [/DID_NOT_RETURN_A_CERTIFICATE/, clientMissing],
  [/CERT_HAS_EXPIRED/, ofClient.expired],
  [/CERT_NOT_YET_VALID/, ofClient.tooEarly],
  [foreign, clientForeign],
  [/ALERT_CERTIFICATE_EXPIRED/, ofServer.expired],
  [foreignAlert, serverForeign],
  [plaintext, "the client sent plaintext to a TLS port; it must use https://"],
];

const atClient: Reasons = [
  [/CERTIFICATE_REQUIRED|CertificateRequired/, clientMissing],
  [/ALERT_CERTIFICATE_EXPIRED/, ofClient.expired],
  [foreignAlert, clientForeign],
  [/CERT_HAS_EXPIRED/, ofServer.expired],
  [/CERT_NOT_YET_VALID/, ofServer.tooEarly],
  // Deno 2.9.10 has each of these two codes for several faults, and does not show the refused certificate.
  [
    /UNABLE_TO_VERIFY/,
    `${ofServer.expired} or lacks the usage serverAuth, or ${serverForeign}`,
  ],
  [/DEPTH_ZERO_SELF_SIGNED/, `${serverForeign}, or ${ofServer.isAuthority}`],
  [foreign, serverForeign],
  [plaintext, serverPlain],
];

/** True if the error of a server says that the client has refused the server's certificate. */
export function isServerRefused(code: string): boolean {
  return /ALERT_\w*CERTIFICATE/.test(code);
}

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
