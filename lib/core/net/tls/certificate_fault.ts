/**
 * Finds the fault of a certificate, only to explain its refusal. Deno 2.9.10 reports an unknown authority for a
 * certificate that has expired, has version 1 or lacks a usage, and a self-signed one for each with CA:TRUE.
 */
import { Buffer } from "node:buffer";
import { X509Certificate } from "node:crypto";
import { systemClock } from "../../../base/clock.ts";
import { certificateFaults, type CertificateOwner } from "./refusal_reasons.ts";

/** The object identifiers of an extension and of its values, as DER. */
const extendedKeyUsageId = Buffer.from("0603551d25", "hex");
const usageIds = {
  server: Buffer.from("06082b06010505070301", "hex"),
  client: Buffer.from("06082b06010505070302", "hex"),
};
/** The tag of the field `version`. A certificate of version 1 lacks that field. */
const versionTag = 0xa0;
/** If a length of DER has this bit, its other bits count the further bytes of the length. */
const longLengthBit = 0x80;

/** `read` returns the certificate as PEM or DER. Undefined if it has no fault, or is unreadable. */
export function certificateFault(
  owner: CertificateOwner,
  read: () => string | Uint8Array,
): string | undefined {
  try {
    return faultOf(owner, new X509Certificate(read()));
  } catch {
    return undefined;
  }
}

function faultOf(
  owner: CertificateOwner,
  certificate: X509Certificate,
): string | undefined {
  const faults = certificateFaults(owner);
  const nowMs = systemClock.nowMs();
  if (Date.parse(certificate.validTo) < nowMs) return faults.expired;
  if (Date.parse(certificate.validFrom) > nowMs) return faults.tooEarly;
  // A peer that trusts a self-signed certificate takes it in any form.
  if (certificate.issuer === certificate.subject) return undefined;
  const der = Buffer.from(certificate.raw);
  // A client takes a server's certificate of version 1.
  if (owner === "client" && isVersion1(der)) return faults.version1;
  if (certificate.ca) return faults.isAuthority;
  // `X509Certificate` of Deno does not show the extended usages.
  const lacksUsage = der.includes(extendedKeyUsageId) &&
    !der.includes(usageIds[owner]);
  return lacksUsage ? faults.lacksUsage : undefined;
}

/** The version is the first field of the signed part, which is the first field of the certificate. */
function isVersion1(der: Buffer): boolean {
  const signedPart = contentAt(der, 0);
  return der.readUint8(contentAt(der, signedPart)) !== versionTag;
}

/** Skips the tag and the length of the value at `offset`. */
function contentAt(der: Buffer, offset: number): number {
  const length = der.readUint8(offset + 1);
  const furtherBytes = length < longLengthBit ? 0 : length - longLengthBit;
  return offset + 2 + furtherBytes;
}
