/** Repeats a call with the owner's token, after a router without tokens has asked for it. access/owner_file.ts has an example. */
import type { MessageInit } from "../../../proto/codec.ts";
import type { Method } from "../../../proto/service.ts";
import { Code, ConveyorError, hasCode } from "../../base/errors.ts";
import { ownerKey } from "../../base/metadata_keys.ts";
import { ownerNeeds } from "./access/owner_methods.ts";
import { authorizationOf } from "./channel_options.ts";
import { onlyItem } from "./only_item.ts";
import type {
  Answer,
  CallOptions,
  StreamOptions,
  Transport,
} from "./transport.ts";

/** Calls that are not repeated for the owner. */
export type PlainCalls = Pick<Transport, "unary" | "stream">;

/** Gives the calls to an address. They are the given ones if the channel has this very address. */
export type CallsAt = (url: string) => Promise<PlainCalls>;

interface Way {
  readonly calls: PlainCalls;
  readonly token?: string;
}

/** A call with its own `authorization` is made for someone else, as when a sidecar passes it on. */
export function mayCallAsOwner(
  { path, kind }: Pick<Method, "path" | "kind">,
  options: CallOptions | undefined,
): boolean {
  return kind !== "bidi" && ownerNeeds.has(path) &&
    options?.metadata?.authorization === undefined;
}

export class OwnerCalls implements PlainCalls {
  readonly #callsAt: CallsAt;
  /** The first attempt of each call goes to the channel's address, with the token that it has asked for. */
  #first: Way;

  constructor(calls: PlainCalls, callsAt: CallsAt) {
    this.#first = { calls };
    this.#callsAt = callsAt;
  }

  async unary<I, O>(
    method: Method<I, O, "unary">,
    request: MessageInit<I>,
    options: CallOptions = {},
  ): Promise<Answer<O>> {
    const call = (way: Way, given = options) =>
      way.calls.unary(method, request, withToken(given, way));
    try {
      return await call(this.#first, firstOptions(method, options));
    } catch (error) {
      return await call(await this.#secondWay(method, error));
    }
  }

  /** A router refuses a stream before its first answer, so no answer is repeated. */
  async *stream<I, O>(
    method: Method<I, O>,
    requests: AsyncIterable<MessageInit<I>>,
    options: StreamOptions = {},
  ): AsyncGenerator<O, void, void> {
    const call = (
      way: Way,
      sent: AsyncIterable<MessageInit<I>>,
      given = options,
    ) => way.calls.stream(method, sent, withToken(given, way));
    if (method.kind === "client_stream") {
      // The requests can be read only once, so a call without any finds out what the router needs.
      const way = await Array.fromAsync(call(this.#first, noItems())).then(
        () => this.#first,
        (error) => trailerOf(error) ? this.#wayAfter(error) : this.#first,
      );
      return yield* call(way, requests);
    }
    const [request] = await Array.fromAsync(requests);
    try {
      const given = firstOptions(method, options);
      yield* call(this.#first, onlyItem(request!), given);
    } catch (error) {
      yield* call(await this.#secondWay(method, error), onlyItem(request!));
    }
  }

  /** A caller that cannot read the token gets the answer without its secrets, if the method allows that. */
  #secondWay(method: Pick<Method, "path">, error: unknown): Promise<Way> {
    const way = this.#wayAfter(error);
    const isOptional = mayHide(method) && trailerOf(error) !== undefined;
    return isOptional ? way.catch(() => this.#first) : way;
  }

  /** Throws `error` unless it asks for a token that this process can read. */
  async #wayAfter(error: unknown): Promise<Way> {
    const trailer = trailerOf(error);
    if (trailer === undefined) {
      // The router may have restarted with tokens, and then needs the caller's own.
      if (hasCode(error, Code.PermissionDenied)) {
        this.#first = { calls: this.#first.calls };
      }
      throw error;
    }
    const { readOwnerFile } = await import("./access/owner_file.ts");
    const file = await readOwnerFile(trailer);
    if (typeof file === "string") {
      const { code, message } = error as ConveyorError;
      throw new ConveyorError(code, `${message}. ${file}`, { cause: error });
    }
    const way = { calls: await this.#callsAt(file.url), token: file.token };
    if (way.calls === this.#first.calls) this.#first = way;
    return way;
  }
}

function mayHide({ path }: Pick<Method, "path">): boolean {
  return ownerNeeds.get(path) === "for secrets";
}

/** Asks the router to refuse the call, rather than to hide a part of its answer. */
function firstOptions<Options extends CallOptions>(
  method: Pick<Method, "path">,
  options: Options,
): Options {
  const metadata = { ...options.metadata, [ownerKey]: "wanted" };
  return mayHide(method) ? { ...options, metadata } : options;
}

function trailerOf(error: unknown): string | undefined {
  if (!hasCode(error, Code.PermissionDenied)) return undefined;
  return error.metadata[ownerKey]?.[0]?.toString();
}

function withToken<Options extends CallOptions>(
  options: Options,
  { token }: Way,
): Options {
  const metadata = { ...options.metadata, ...authorizationOf(token) };
  return { ...options, metadata };
}

async function* noItems(): AsyncGenerator<never, void, void> {}
