/** Lets a server refuse a call by its headers, before it reads a message. */
import type { Code } from "../../../base/errors.ts";
import type { grpc } from "../runtime/grpc.ts";
import { replaceMethod } from "../runtime/replace_method.ts";
import { certificateNamesOf } from "../tls/certificate_names.ts";

export interface ArrivedCall {
  readonly path: string;
  /** Address of the caller. */
  readonly peer: string;
  /** The first value of a header. */
  header(name: string): string | undefined;
  /** The names in the caller's verified certificate. */
  readonly certificateNames: () => readonly string[];
}

export interface Refusal {
  readonly code: Code;
  readonly message: string;
}

/** A gate for `RpcServer`. `refusalOf` returns undefined for a call that is served, and must not throw. */
export function headerGate(
  refusalOf: (call: ArrivedCall) => Refusal | undefined,
): grpc.ServerInterceptor {
  // Changes the call instead of wrapping it, because served_stream.ts needs its HTTP/2 stream.
  return ({ path }, call) => {
    const start = call.start.bind(call);
    replaceMethod(call, "start", (listener) =>
      start({
        ...listener,
        onReceiveMetadata: (headers) => {
          const refusal = refusalOf({
            path,
            peer: call.getPeer(),
            header: (name) => headers.get(name)[0]?.toString(),
            certificateNames: () => certificateNamesOf(call),
          });
          if (!refusal) return listener.onReceiveMetadata(headers);
          const code = refusal.code as number;
          call.sendStatus({ code, details: refusal.message });
        },
      }));
    return call as grpc.ServerInterceptingCall;
  };
}
