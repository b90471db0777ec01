/** Faults in the use of certificates, and in the errors about them. */
import type { Mutant } from "./mutant.ts";

export const certificateMutants: readonly Mutant[] = [{
  name: "certificates: the error for version 1 blames the authority",
  job: "integration/access/certificates",
  filter: "fault of a client's certificate",
  edits: [{
    file: "lib/core/net/tls/certificate_fault.ts",
    from: 'owner === "client" && isVersion1(der)',
    to: "false",
  }],
}, {
  name: "certificates: a server with CA:TRUE blames the trust of its client",
  job: "integration/access/certificates",
  filter: "fault of a server's certificate",
  edits: [{
    file: "lib/core/net/tls/refused_handshakes.ts",
    from: "fault ?? ownFault ??",
    to: "fault ??",
  }],
}];
