/** The option `tls` of connectors. Certificates and keys are PEM texts, usually from `${file:…}`. */
import { group, optional, secret, text } from "../contract/option.ts";

export const pem = text(
  'must be PEM text, such as "${file:/run/secrets/ca.pem}"',
  (text) => text.includes("-----BEGIN "),
);

/** `tls: {}` verifies the server with the authorities that the runtime trusts. */
export const tls = group(
  {
    ca: optional(
      pem,
      'The authorities that verify the server, as PEM text: `"${file:/run/ca.pem}"`.',
      { unset: "the runtime's authorities" },
    ),
    cert: optional(pem, "The client's certificate, as PEM text."),
    key: secret(optional(pem, "The key of `cert`, as PEM text.")),
  },
  ({ cert, key }) =>
    (cert === undefined) === (key === undefined)
      ? undefined
      : 'must have both "cert" and "key", or neither',
);
