/** Calls between a router and a Worker, in both directions. Errors keep their code. */
import { abortable } from "../../../base/abortable.ts";
import { asConveyorError, Code, ConveyorError } from "../../../base/errors.ts";
import { moveFirstBuffer } from "../../../base/first_move.ts";
import { PassingMap } from "../../../base/passing_map.ts";
import type { Problem } from "../../../base/problem.ts";
import { movedBytesMin } from "./limits.ts";

moveFirstBuffer();

/** The signal of a method aborts when its caller no longer waits. */
type Method = (request: never, signal: AbortSignal) => unknown;
type Methods<T> = { readonly [Name in keyof T]: Method };

export type LinkMessage =
  & { readonly id: number }
  & (
    | {
      readonly kind: "call" | "notice";
      readonly name: string;
      readonly request: unknown;
    }
    | { readonly kind: "cancel" | "close" }
    | { readonly kind: "answer"; readonly value: unknown }
    | {
      readonly kind: "error";
      readonly code: Code;
      readonly message: string;
      readonly retryDelayMs: number | undefined;
      readonly related?: ConveyorError["related"];
      readonly problem?: Problem | undefined;
    }
  );

/** The part of a MessagePort that a link uses. */
export interface LinkPort {
  postMessage(message: LinkMessage, moved?: Transferable[]): void;
  close?(): void;
  onmessage: ((event: { readonly data: LinkMessage }) => void) | null;
  /** A port that posts a message later reports here what `postMessage` would have thrown. */
  onunsent?: (message: LinkMessage, error: unknown) => void;
}

/**
 * Closes a port, and drops the messages that it has not delivered. Deno's `close` would deliver them at once,
 * except for the first one. So a write could be answered without its log lines, or a source could skip a batch.
 */
export function closePort(port: LinkPort | MessagePort): void {
  port.onmessage = null;
  port.close?.();
}

const neverAborted = new AbortController().signal;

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
    port.onunsent = (message, error) => this.#unsent(message, error);
  }

  /** If the request or the answer has `bytes`, also as the only item of a list, they belong to the other side afterwards. */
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
      this.#send({ kind: "call", id, name, request }, movedOf(request));
      const value =
        await (signal ? abortable(answer.promise, signal) : answer.promise);
      return value as Awaited<ReturnType<Remote[Name]>>;
    } finally {
      this.#outgoing.delete(id);
      if (signal?.aborted) this.#send({ kind: "cancel", id });
    }
  }

  /** Calls a method that has no answer and does not throw. */
  notify<Name extends keyof Remote & string>(
    name: Name,
    request: Parameters<Remote[Name]>[0],
    moved?: Transferable[],
  ): void {
    this.#send({ kind: "notice", id: 0, name, request }, moved);
  }

  /** Fails all open and later calls with `error`, and closes the other side too. Idempotent. */
  close(error: ConveyorError): void {
    if (this.#closedBy) return;
    this.#send({ kind: "close", id: 0 });
    this.#closedBy = error;
    closePort(this.#port);
    for (const { reject } of this.#outgoing.values()) reject(error);
    for (const call of this.#incoming.values()) call.abort(error);
  }

  /** Without a list, the runtime takes a shorter way. */
  #send(message: LinkMessage, moved?: Transferable[]): void {
    if (!this.#closedBy) this.#port.postMessage(message, moved);
  }

  #sendError(id: number, thrown: unknown): void {
    const { code, message, retryDelayMs, related, problem } = asConveyorError(
      thrown,
    );
    this.#send({
      kind: "error",
      id,
      code,
      message,
      retryDelayMs,
      related,
      problem,
    });
  }

  #unsent({ kind, id }: LinkMessage, error: unknown): void {
    if (kind === "call") this.#outgoing.get(id)?.reject(error);
    else if (kind === "answer") this.#sendError(id, error);
    else reportError(error);
  }

  #receive(message: LinkMessage): void {
    const { id } = message;
    switch (message.kind) {
      case "call":
        return void this.#answer(id, message.name, message.request);
      case "notice":
        return void this.#local[message.name as keyof Local](
          message.request as never,
          neverAborted,
        );
      case "close":
        return this.close(
          new ConveyorError(Code.Unavailable, "The connector was stopped"),
        );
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
      this.#send({ kind: "answer", id, value }, movedOf(value));
    } catch (thrown) {
      this.#sendError(id, thrown);
    } finally {
      this.#incoming.delete(id);
    }
  }
}

function movedOf(value: unknown): Transferable[] | undefined {
  if (Array.isArray(value) && value.length === 1) return movedOf(value[0]);
  const { bytes } = (value ?? {}) as { bytes?: Uint8Array<ArrayBuffer> };
  return bytes instanceof Uint8Array && bytes.length >= movedBytesMin
    ? [bytes.buffer]
    : undefined;
}
