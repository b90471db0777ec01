/**
 * The services of the wire contract as typed values. Each method has its path, its kind and its
 * codecs. All clients and servers use these, so messages are encoded and decoded in one place only.
 */
import { type Codec, codecOf } from "./codec.ts";
import type { Rpc } from "./declarations.ts";
import { schema } from "./schema.ts";

/** How many messages each side sends. */
export type MethodKind = "unary" | "client_stream" | "server_stream" | "bidi";

/** The types of a method, as in the generated `…Methods` interfaces. */
export interface MethodTypes {
  readonly request: object;
  readonly response: object;
  readonly kind: MethodKind;
}

/** A method with its path and codecs. */
export interface Method<
  I = unknown,
  O = unknown,
  K extends MethodKind = MethodKind,
> {
  /** Path of the HTTP/2 request: `/conveyor.sink.SinkService/WriteBatch`. */
  readonly path: string;
  /** How many messages each side sends. */
  readonly kind: K;
  /** Writes and reads requests. */
  readonly request: Codec<I>;
  /** Writes and reads responses. */
  readonly response: Codec<O>;
}

/** A service with its full name, and its methods by camelCase name. */
export interface Service<M extends { readonly [P in keyof M]: MethodTypes }> {
  readonly name: string;
  readonly methods: {
    readonly [P in keyof M]: Method<
      M[P]["request"],
      M[P]["response"],
      M[P]["kind"]
    >;
  };
}

/** Returns the service with this full name, typed by its generated methods interface. */
export function serviceOf<M extends { readonly [P in keyof M]: MethodTypes }>(
  name: string,
): Service<M> {
  const methods: Record<string, Method> = {};
  for (const method of schema.lookupService(name).methods) {
    const key = method.name[0]!.toLowerCase() + method.name.slice(1);
    methods[key] = methodOf(name, method);
  }
  return { name, methods: methods as unknown as Service<M>["methods"] };
}

function methodOf(service: string, method: Rpc): Method {
  const { request, response } = method;
  return {
    path: `/${service}/${method.name}`,
    kind: kindOf(method),
    request: codecOf(request),
    response: codecOf(response),
  };
}

function kindOf(method: Rpc): MethodKind {
  if (method.requestStream) {
    return method.responseStream ? "bidi" : "client_stream";
  }
  return method.responseStream ? "server_stream" : "unary";
}

/** A codec that leaves bytes unchanged, for callers that do not decode messages. */
export const rawCodec: Codec<Uint8Array> = {
  encode: (bytes) => bytes as Uint8Array,
  decode: (bytes) => bytes,
};

/** The same method with both messages as bytes. */
export function rawMethod<K extends MethodKind>(
  method: Method<unknown, unknown, K>,
): Method<Uint8Array, Uint8Array, K> {
  return { ...method, request: rawCodec, response: rawCodec };
}
