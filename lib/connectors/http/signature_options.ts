/** The option `signature` of the source and the sink. */
import { headerName } from "../shared/http/http_options.ts";
import {
  choice,
  duration,
  group,
  list,
  optional,
  required,
  secret,
  text,
  type ValuesOf,
} from "../shared/contract/option.ts";
import { hasReference } from "../shared/secrets/secret_references.ts";
import { signatureAgeMs, signatureAgeMsMax } from "./limits.ts";

const scheme = choice("hmac", "stripe", "slack", "standard");
const schemeHelp = "The kind of signature. `standard` is Standard Webhooks.";

const fields = {
  scheme: optional(scheme, schemeHelp, { default: "hmac" }),
  header: optional(headerName, "The header with the signature, for `hmac`."),
  secret: secret(required(text(), "The key, as the other side shows it.")),
  other_secrets: secret(
    optional(list(text()), "Further keys, while a key is replaced.", {
      readAs: [],
    }),
  ),
};

export type SignatureOptions = ValuesOf<typeof fields>;

export const sourceSignature = optional(
  group(
    {
      ...fields,
      max_age: optional(
        duration(1_000, signatureAgeMsMax),
        "How far the signed time may be from the router's clock.",
        { unset: `\`${signatureAgeMs / 60_000}m\`` },
      ),
    },
    (options) =>
      options.scheme === "hmac" && options.max_age !== undefined
        ? 'has "max_age", but the scheme hmac signs no time: remove it, or set "scheme"'
        : conflict(options),
  ),
  "Requests need a signature of their body.",
);

export const sinkSignature = optional(
  group({ ...fields, scheme: required(scheme, schemeHelp) }, (options) => {
    const { scheme, other_secrets: others } = options;
    return others.length > 0 && (scheme === "hmac" || scheme === "slack")
      ? `has "other_secrets", but the scheme ${scheme} sends one signature: remove them`
      : conflict(options);
  }),
  "Signs each request.",
);

function conflict(
  { scheme, header, secret, other_secrets: others }: SignatureOptions,
): string | undefined {
  if (scheme === "hmac" && header === undefined) {
    return 'needs "header", or a "scheme" other than hmac';
  }
  if (scheme !== "hmac" && header !== undefined) {
    return `has "header", but the scheme ${scheme} has its own headers: remove it`;
  }
  const isKey = (each: string): boolean =>
    hasReference(each) || /^(whsec_)?[A-Za-z\d+/]{2,}={0,2}$/.test(each);
  return scheme === "standard" && ![secret, ...others].every(isKey)
    ? 'has a secret that is not base64: the scheme standard needs keys such as "whsec_c2VjcmV0"'
    : undefined;
}
