/**
 * Keeps TLS connections off a runtime that cannot verify a server. Before 2.9.8, Deno's `node:tls` accepts each
 * certificate of X.509 version 1 that names a trusted issuer, and does not check the signature of its handshake. So no
 * check after the handshake can replace this one. `fetch` and `Deno.connectTls` refuse such a certificate.
 */
import { Code, ConveyorError } from "./errors.ts";
import { denoVersion, thisSystem } from "./platform.ts";
import { isOlderRelease, pinnedDenoRelease } from "./deno_releases.ts";
import { denoAdvice } from "./systems.ts";

/** True if `node:tls` of this process verifies the certificates of servers. */
export const verifiesCertificates: boolean = denoVersion === undefined ||
  !isOlderRelease(denoVersion, "2.9.8");

/** The error for work that needs a verified server, under a Deno that cannot verify one. */
export function certificateCheckMissing(): ConveyorError {
  return new ConveyorError(
    Code.FailedPrecondition,
    `TLS needs a newer Deno: ${denoVersion} accepts forged certificates; ` +
      `use Deno ${pinnedDenoRelease}; ${denoAdvice(thisSystem)}`,
  );
}

/** Call this before each connection that relies on `node:tls` to verify its server. */
export function requireCertificateCheck(): void {
  if (!verifiesCertificates) throw certificateCheckMissing();
}
