/** Makes an authority, and the certificates that it signs. All keys are ECDSA P-256, which each gRPC library takes. */
import { Buffer } from "node:buffer";
import { createPrivateKey, randomBytes, X509Certificate } from "node:crypto";
import { isIPv4, isIPv6 } from "node:net";
import * as asn1 from "asn1js";
import * as pki from "pkijs";
import { systemClock } from "../../../base/clock.ts";
import {
  authorityName,
  routerName,
  serviceName,
} from "../../../core/net/tls/server_names.ts";

/** A certificate and its private key, as PEM. */
export interface KeyPair {
  readonly cert: string;
  readonly key: string;
}

const authorityDays = 20 * 365;
const certificateDays = 5 * 365;
/** The dashboard serves this certificate. macOS and iOS refuse a certificate that lasts more than 825 days. */
const routerCertificateDays = 820;
/** A certificate is valid this long before it was made, because the clocks of machines differ. */
const backdatedDays = 1;
const dayMs = 86_400_000;

const algorithm = { name: "ECDSA", namedCurve: "P-256" };
const commonNameId = "2.5.4.3";
const serverAuthId = "1.3.6.1.5.5.7.3.1";
const clientAuthId = "1.3.6.1.5.5.7.3.2";
const version3 = 2;
const keyUsages = {
  digitalSignature: { bits: 0x80, unusedBits: 7 },
  keyCertSign: { bits: 0x04, unusedBits: 2 },
};
const nameTypes = { dns: 2, ip: 7 } as const;

export async function newAuthority(): Promise<KeyPair> {
  const { certificate, key } = await unsigned(authorityName, authorityDays);
  certificate.issuer = certificate.subject;
  const constraints = new pki.BasicConstraints({
    cA: true,
    pathLenConstraint: 0,
  });
  certificate.extensions = [
    extension(pki.id_BasicConstraints, constraints.toSchema(), true),
    keyUsage(keyUsages.keyCertSign),
    extension(pki.id_SubjectKeyIdentifier, await keyId(certificate)),
  ];
  await certificate.sign(key, "SHA-256");
  return await pairOf(certificate, key);
}

/**
 * A certificate for a client. With `hosts`, which are names or IP addresses, it serves too. That of the services only
 * serves, so a server in any language keeps services out if it asks for a certificate of the authority.
 */
export async function issued(
  authority: KeyPair,
  name: string,
  hosts: readonly string[],
): Promise<KeyPair> {
  const issuer = pki.Certificate.fromBER(
    new Uint8Array(new X509Certificate(authority.cert).raw),
  );
  const days = name === routerName ? routerCertificateDays : certificateDays;
  const { certificate, key } = await unsigned(name, days);
  certificate.issuer = issuer.subject;
  const keyPurposes = name === serviceName
    ? [serverAuthId]
    : [clientAuthId, ...hosts.length > 0 ? [serverAuthId] : []];
  const names = [...new Set([name, ...hosts])].map(generalName);
  const issuerId = new pki.AuthorityKeyIdentifier({
    keyIdentifier: await keyId(issuer),
  });
  certificate.extensions = [
    extension(
      pki.id_BasicConstraints,
      new pki.BasicConstraints().toSchema(),
      true,
    ),
    keyUsage(keyUsages.digitalSignature),
    extension(
      pki.id_ExtKeyUsage,
      new pki.ExtKeyUsage({ keyPurposes }).toSchema(),
    ),
    extension(
      pki.id_SubjectAltName,
      new pki.GeneralNames({ names }).toSchema(),
    ),
    extension(pki.id_AuthorityKeyIdentifier, issuerId.toSchema()),
  ];
  await certificate.sign(await signingKey(authority.key), "SHA-256");
  return await pairOf(certificate, key);
}

/** The names and IP addresses for which a certificate is valid. */
export function hostsOf(cert: string): string[] {
  const { subjectAltName = "" } = new X509Certificate(cert);
  return Array.from(
    subjectAltName.matchAll(/(?:DNS|IP Address):([^,]+)/g),
    ([, host]) => host!,
  );
}

async function unsigned(
  name: string,
  days: number,
): Promise<{ certificate: pki.Certificate; key: CryptoKey }> {
  const { publicKey, privateKey } = await crypto.subtle.generateKey(
    algorithm,
    true,
    ["sign", "verify"],
  );
  const certificate = new pki.Certificate({
    version: version3,
    // The first byte keeps the number positive.
    serialNumber: new asn1.Integer({
      valueHex: new Uint8Array([1, ...randomBytes(16)]),
    }),
    notBefore: timeIn(-backdatedDays),
    notAfter: timeIn(days),
  });
  const value = new asn1.Utf8String({ value: name });
  certificate.subject.typesAndValues.push(
    new pki.AttributeTypeAndValue({ type: commonNameId, value }),
  );
  await certificate.subjectPublicKeyInfo.importKey(publicKey);
  return { certificate, key: privateKey };
}

/** RFC 5280 wants whole seconds, and the long form of a time only from 2050 on. */
function timeIn(days: number): pki.Time {
  const value = new Date(systemClock.nowMs() + days * dayMs);
  value.setUTCMilliseconds(0);
  const { UTCTime, GeneralizedTime } = pki.TimeType;
  return new pki.Time({
    type: value.getUTCFullYear() < 2050 ? UTCTime : GeneralizedTime,
    value,
  });
}

function extension(
  extnID: string,
  value: asn1.BaseBlock,
  critical = false,
): pki.Extension {
  return new pki.Extension({ extnID, critical, extnValue: value.toBER() });
}

function keyUsage(
  { bits, unusedBits }: { bits: number; unusedBits: number },
): pki.Extension {
  const value = new asn1.BitString({
    valueHex: new Uint8Array([bits]),
    unusedBits,
  });
  return extension(pki.id_KeyUsage, value, true);
}

async function keyId(certificate: pki.Certificate): Promise<asn1.OctetString> {
  return new asn1.OctetString({ valueHex: await certificate.getKeyHash() });
}

function generalName(host: string): pki.GeneralName {
  if (!isIPv4(host) && !isIPv6(host)) {
    return new pki.GeneralName({ type: nameTypes.dns, value: host });
  }
  const value = new asn1.OctetString({ valueHex: addressBytes(host) });
  return new pki.GeneralName({ type: nameTypes.ip, value });
}

function addressBytes(address: string): Uint8Array {
  if (isIPv4(address)) return Uint8Array.from(address.split("."), Number);
  // A URL writes all groups in hex, and at most one run of zeros as "::".
  const [head = "", tail = ""] = new URL(`http://[${address}]`).hostname.slice(
    1,
    -1,
  ).split("::")
    .map((part) =>
      part.split(":").map((group) => group.padStart(4, "0")).join("")
    );
  return Uint8Array.fromHex(head.padEnd(32 - tail.length, "0") + tail);
}

function signingKey(pem: string): Promise<CryptoKey> {
  const der = createPrivateKey(pem).export({ type: "pkcs8", format: "der" });
  return crypto.subtle.importKey(
    "pkcs8",
    new Uint8Array(der),
    algorithm,
    false,
    ["sign"],
  );
}

async function pairOf(
  certificate: pki.Certificate,
  key: CryptoKey,
): Promise<KeyPair> {
  return {
    cert: pemOf("CERTIFICATE", certificate.toSchema().toBER()),
    key: pemOf("PRIVATE KEY", await crypto.subtle.exportKey("pkcs8", key)),
  };
}

function pemOf(label: string, der: ArrayBuffer): string {
  const lines = Buffer.from(der).toString("base64").replace(/.{1,64}/g, "$&\n");
  return `-----BEGIN ${label}-----\n${lines}-----END ${label}-----\n`;
}
