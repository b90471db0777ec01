/** Calls between a router and a Worker, in both directions. Errors keep their code. */
import { abortable } from "../../base/abortable.ts";
import {
  asConveyorError,
  type Code,
  ConveyorError,
} from "../../base/errors.ts";
import { PassingMap } from "../../base/passing_map.ts";

/** The signal of a method aborts when its caller no longer waits. */
type Method = (request: never, signal: AbortSignal) => unknown;
type Methods<T> = { readonly [Name in keyof T]: Method };

export type LinkMessage =
  & { readonly id: number }
  & (
    | {
      readonly kind: "call";
      readonly name: string;
      readonly request: unknown;
    }
    | { readonly kind: "cancel" }
    | { readonly kind: "answer"; readonly value: unknown }
    | {
      readonly kind: "error";
      readonly code: Code;
      readonly message: string;
      readonly retryDelayMs: number | undefined;
    }
  );

/** A Worker, or the global scope inside of one. */
export interface LinkPort {
  postMessage(message: LinkMessage): void;
  onmessage: ((event: MessageEvent<LinkMessage>) => void) | null;
}

export class Link<
  Local extends Methods<Local>,
  Remote extends Methods<Remote>,
> {
  readonly #port: LinkPort;
  readonly #local: Local;
  readonly #outgoing = new PassingMap<number, PromiseWithResolvers<unknown>>();
  readonly #incoming = new PassingMap<number, AbortController>();
  #calls = 0;
  #closedBy: ConveyorError | undefined;

  constructor(port: LinkPort, local: Local) {
    this.#port = port;
    this.#local = local;
    port.onmessage = ({ data }) => this.#receive(data);
  }

  async call<Name extends keyof Remote & string>(
    name: Name,
    request: Parameters<Remote[Name]>[0],
    signal?: AbortSignal,
  ): Promise<Awaited<ReturnType<Remote[Name]>>> {
    if (this.#closedBy) throw this.#closedBy;
    const id = ++this.#calls;
    const answer = Promise.withResolvers<unknown>();
    this.#outgoing.set(id, answer);
    try {
      this.#send({ kind: "call", id, name, request });
      const value =
        await (signal ? abortable(answer.promise, signal) : answer.promise);
      return value as Awaited<ReturnType<Remote[Name]>>;
    } finally {
      this.#outgoing.delete(id);
      if (signal?.aborted) this.#send({ kind: "cancel", id });
    }
  }

  /** Fails all open and later calls with `error`. Idempotent. */
  close(error: ConveyorError): void {
    this.#closedBy ??= error;
    for (const { reject } of this.#outgoing.values()) reject(error);
    for (const call of this.#incoming.values()) call.abort(error);
  }

  #send(message: LinkMessage): void {
    if (!this.#closedBy) this.#port.postMessage(message);
  }

  #receive(message: LinkMessage): void {
    const { id } = message;
    switch (message.kind) {
      case "call":
        return void this.#answer(id, message.name, message.request);
      case "cancel":
        return this.#incoming.get(id)?.abort();
      case "answer":
        return this.#outgoing.get(id)?.resolve(message.value);
      case "error":
        return this.#outgoing.get(id)?.reject(
          new ConveyorError(message.code, message.message, message),
        );
      default:
        return message satisfies never;
    }
  }

  async #answer(id: number, name: string, request: unknown): Promise<void> {
    const call = new AbortController();
    this.#incoming.set(id, call);
    try {
      const value = await this.#local[name as keyof Local](
        request as never,
        call.signal,
      );
      this.#send({ kind: "answer", id, value });
    } catch (thrown) {
      const { code, message, retryDelayMs } = asConveyorError(thrown);
      this.#send({ kind: "error", id, code, message, retryDelayMs });
    } finally {
      this.#incoming.delete(id);
    }
  }
}
