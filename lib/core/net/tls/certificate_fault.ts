/**
 * Checks the dates of a client certificate, only to explain its refusal. Deno 2.9.6 reports an
 * unknown authority if a certificate has expired.
 */
import { X509Certificate } from "node:crypto";
import { systemClock } from "../../../base/clock.ts";
import { clientExpired, clientTooEarly } from "./refusal_reasons.ts";

/** `read` returns the certificate as PEM or DER. Undefined if it has no fault, or is unreadable. */
export function clientCertificateFault(
  read: () => string | Uint8Array,
): string | undefined {
  try {
    const certificate = new X509Certificate(read());
    const nowMs = systemClock.nowMs();
    if (Date.parse(certificate.validTo) < nowMs) return clientExpired;
    if (Date.parse(certificate.validFrom) > nowMs) return clientTooEarly;
    return undefined;
  } catch {
    return undefined;
  }
}
