/**
 * Checks certificates and keys when they are configured. The runtime accepts any text, and then
 * every handshake fails with an error that names neither the option nor the problem.
 */
import { createPrivateKey, X509Certificate } from "node:crypto";
import { invalidArgument } from "../../../base/errors.ts";

const certificates =
  /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;
const privateKey =
  /-----BEGIN ([A-Z ]*)PRIVATE KEY-----[^-]+-----END \1PRIVATE KEY-----/;

/**
 * Parses the certificates in `text`. Throws InvalidArgument with the option `name` if there is
 * none.
 */
export function requireCertificates(
  name: string,
  text: string,
): readonly X509Certificate[] {
  const blocks = typeof text === "string" ? text.match(certificates) : null;
  if (blocks === null) {
    throw invalidArgument(name, "must contain certificates as PEM", size(text));
  }
  return blocks.map((block, i) => {
    try {
      return new X509Certificate(block);
    } catch (cause) {
      throw invalidArgument(
        name,
        `must contain valid certificates, but number ${i + 1} is invalid`,
        (cause as Error).message,
      );
    }
  });
}

/**
 * Checks a certificate chain and the private key of its first certificate. `prefix` is the name of
 * the options.
 */
export function requireKeyPair(
  prefix: string,
  certText: string,
  keyText: string,
): void {
  const [own] = requireCertificates(`${prefix}.cert`, certText);
  const name = `${prefix}.key`;
  const [block] = typeof keyText === "string"
    ? privateKey.exec(keyText) ?? []
    : [];
  // The key is a secret, so errors contain only its length.
  const refused = (rule: string) => invalidArgument(name, rule, size(keyText));
  if (block === undefined) {
    throw refused("must contain an unencrypted private key as PEM");
  }
  let matches: boolean;
  try {
    matches = own!.checkPrivateKey(createPrivateKey(block));
  } catch {
    throw refused("must contain a valid private key");
  }
  if (!matches) {
    throw refused(`must be the private key of "${prefix}.cert"`);
  }
}

function size(text: unknown): string {
  return typeof text === "string" ? `${text.length} characters` : typeof text;
}
