/** The option `tls` of connectors. Certificates and keys are PEM texts, usually from `${file:…}`. */
import { group, optional, text } from "../option.ts";

export const pem = text(
  'must be PEM text, such as "${file:/run/secrets/ca.pem}"',
  (text) => text.includes("-----BEGIN "),
);

/** `tls: {}` verifies the server with the authorities that the runtime trusts. */
export const tls = group(
  { ca: optional(pem), cert: optional(pem), key: optional(pem) },
  ({ cert, key }) =>
    (cert === undefined) === (key === undefined)
      ? undefined
      : 'must have both "cert" and "key", or neither',
);
