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
}, {
  name: "certificates: the routers' certificate is too long for Safari",
  job: "lib/cli/commands/access/folders",
  filter: "Safari",
  edits: [{
    file: "lib/cli/commands/access/certificates.ts",
    from: "routerCertificateDays = 820",
    to: "routerCertificateDays = 825",
  }],
}, {
  name: "certificates: an upgrade of the chart renews nothing",
  job: "deploy/chart_tokens",
  filter: "Safari",
  edits: [{
    file: "docs/deploy/chart/templates/_access.tpl",
    from: "mul 365 86400",
    to: "mul 3650 86400",
  }],
}, {
  name: "certificates: stalled handshakes of gRPC have no bound",
  job: "lib/core/net/http2/server",
  filter: "stalled handshakes",
  edits: [{
    file: "lib/core/net/http2/server.ts",
    from: "if (crowd) boundHandshakes(server, crowd, timeoutMs);",
    to: "",
  }],
}, {
  name: "certificates: a finished handshake is closed as a stalled one",
  job: "lib/core/net/http2/server",
  filter: "stalled handshakes",
  edits: [{
    file: "lib/core/net/http2/server.ts",
    from: '.once("secure", end)',
    to: "",
  }],
}, {
  name: "certificates: stalled handshakes of HTTP have no bound",
  job: "lib/base/bounded_http",
  filter: "stalled handshakes",
  edits: [{
    file: "lib/base/bounded_http.ts",
    from: "relay()?.close();",
    to: "",
  }],
}, {
  name: "certificates: a closed handshake keeps its memory until its timeout",
  job: "integration/net/closed_handshakes",
  filter: "stalled handshakes",
  edits: [{
    file: "lib/core/net/http2/server.ts",
    from: "options.crowd ? noHandshakeTimer : timeoutMs",
    to: "timeoutMs",
  }],
}, {
  name: "certificates: an HTTP connector refuses a self-signed server",
  job: "integration/http/self_signed",
  filter: "delivers",
  edits: [{
    file: "lib/connectors/shared/http/http_pool.ts",
    from: "if (!needsLenientTls(error, this.#tls)) throw error;",
    to: "throw error;",
  }],
}, {
  name: "certificates: an HTTP connector takes any self-signed server",
  job: "integration/http/self_signed",
  filter: "sends nothing",
  edits: [{
    file: "lib/connectors/shared/http/lenient_tls.ts",
    from: "rejectUnauthorized: true",
    to: "rejectUnauthorized: false",
  }],
}, {
  name: "certificates: a cut at a self-signed server goes unseen",
  job: "integration/http/self_signed",
  filter: "each cut",
  edits: [{
    file: "lib/connectors/shared/http/lenient_client.ts",
    from: "request.wasCut?.();",
    to: "",
  }],
}, {
  name: "certificates: an aborted request to a self-signed server is repeated",
  job: "integration/http/self_signed",
  filter: "not sent again",
  edits: [{
    file: "lib/connectors/shared/http/lenient_client.ts",
    from: "sent.reusedSocket = false;",
    to: "",
  }],
}, {
  name: "certificates: a request to a self-signed server bypasses the proxy",
  job: "integration/http/self_signed",
  filter: "proxy",
  edits: [{
    file: "lib/connectors/shared/http/lenient_tls.ts",
    from: "...tunnel && { socket: tunnel },",
    to: "",
  }],
}];
