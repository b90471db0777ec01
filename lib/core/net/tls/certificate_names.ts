/** The names in the verified certificate of a caller. */
import type { PeerCertificate } from "node:tls";
import type { grpc } from "../runtime/grpc.ts";

type Call = grpc.ServerInterceptingCallInterface;

/** Reading a certificate takes longer than a call, so the names are kept for each connection. */
const namesBySession = new WeakMap<object, readonly string[]>();

export function certificateNamesOf(call: Call): readonly string[] {
  const session = (call as { stream?: { session?: object } }).stream?.session;
  const names = namesBySession.get(session ?? call) ??
    namesIn(call.getAuthContext().sslPeerCertificate);
  namesBySession.set(session ?? call, names);
  return names;
}

/** The common name, and then the DNS names and URIs. */
function namesIn(certificate: PeerCertificate | undefined): readonly string[] {
  const alternatives = certificate?.subjectaltname?.split(", ") ?? [];
  return [
    certificate?.subject?.CN ?? [],
    alternatives.flatMap((name) => /^(?:DNS|URI):(.+)/.exec(name)?.[1] ?? []),
  ].flat();
}
