/**
 * Checks the role of each gRPC call when its headers arrive, before any message is read. Streams
 * can last for days, so they are checked again when the tokens change.
 */
import { plainClient } from "../../base/address_forms.ts";
import type { PeerCertificate } from "node:tls";
import { Code } from "../../base/errors.ts";
import { PassingMap } from "../../base/passing_map.ts";
import { RareWarnings } from "../rare_warnings.ts";
import type { grpc } from "../runtime/grpc.ts";
import { type Access, type Credentials, missingRole } from "./access.ts";
import { callerNames } from "./caller_names.ts";
import { permittedAt } from "./method_roles.ts";

type Call = grpc.ServerInterceptingCallInterface;

export class CallGate {
  readonly #access: Access;
  readonly #warnings = new RareWarnings();
  /** For each open stream, the function that checks it again. */
  readonly #streams = new PassingMap<number, () => void>();
  #streamsOpened = 0;
  #callsWithoutRole = 0;

  constructor(access: Access) {
    this.#access = access;
  }

  /** Calls that were refused, or would be if tokens were required. */
  get callsWithoutRole(): number {
    return this.#callsWithoutRole;
  }

  /** Changes the call instead of wrapping it, because served_stream.ts needs its HTTP/2 stream. */
  readonly interceptor: grpc.ServerInterceptor = (method, call) => {
    const start = call.start.bind(call);
    const number = method.responseStream ? ++this.#streamsOpened : undefined;
    call.start = (listener) =>
      start({
        ...listener,
        onReceiveMetadata: (metadata) => {
          const check = () => this.#refusalOf(method.path, call, metadata);
          const details = check();
          if (details !== undefined) {
            const code = Code.PermissionDenied as number;
            return call.sendStatus({ code, details });
          }
          if (number !== undefined) {
            this.#streams.set(number, () => {
              const details = check();
              if (details === undefined) return;
              // UNAVAILABLE makes the client call again. It may have a new token by now.
              call.sendStatus({ code: Code.Unavailable as number, details });
              listener.onCancel();
            });
          }
          listener.onReceiveMetadata(metadata);
        },
        // grpc-js calls this at every end of a call.
        onCancel: () => {
          if (number !== undefined) this.#streams.delete(number);
          listener.onCancel();
        },
      });
    return call as grpc.ServerInterceptingCall;
  };

  /** Ends the streams of callers that have lost their role. */
  checkStreams(): void {
    for (const check of this.#streams.values()) check();
  }

  #refusalOf(
    path: string,
    call: Call,
    metadata: grpc.Metadata,
  ): string | undefined {
    const permitted = permittedAt(path);
    if (permitted === "anyone") return undefined;
    const caller = this.#access.identify(credentialsOf(call, metadata));
    if (typeof caller !== "string") callerNames.set(metadata, caller.name);
    const reason = missingRole(permitted, caller);
    if (reason === undefined) return undefined;
    this.#callsWithoutRole++;
    const { isRequired } = this.#access;
    this.#warnings.warn(
      isRequired ? "Call refused" : "Call served without its role",
      {
        client: plainClient(call.getPeer()).replace(/:\d+$/, ""),
        path,
        reason,
      },
    );
    return isRequired ? reason : undefined;
  }
}

function credentialsOf(call: Call, metadata: grpc.Metadata): Credentials {
  return {
    authorization: metadata.get("authorization")[0]?.toString(),
    certificateNames: () => certificateNamesOf(call),
  };
}

/** Reading a certificate takes longer than a call, so the names are kept for each connection. */
const namesBySession = new WeakMap<object, readonly string[]>();

function certificateNamesOf(call: Call): readonly string[] {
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
