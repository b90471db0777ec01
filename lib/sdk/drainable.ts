/**
 * Ends streams when their server drains. A router keeps its stream open for ever, so a drain that
 * waited for it would always reach its timeout. Received requests are answered. Then the stream
 * fails with Unavailable, and the router sends the rest to another instance.
 */
import { JoinedSignal } from "../base/joined_signal.ts";
import { abortable } from "../base/abortable.ts";
import { Code, ConveyorError } from "../base/errors.ts";
import type { CallContext, Handlers } from "../core/net/rpc/handler.ts";
import type { Method, MethodTypes, Service } from "../../proto/service.ts";
import { RunningWork } from "./running_work.ts";

type StreamHandler = (
  input: unknown,
  context: CallContext,
) => AsyncIterable<unknown>;

/** Wraps `handlers` so that their streams end when `draining` aborts. `running` tracks their calls. */
export function drainable<M extends { readonly [P in keyof M]: MethodTypes }>(
  service: Service<M>,
  handlers: Handlers<M>,
  draining: AbortSignal,
  running = new RunningWork(),
): Handlers<M> {
  const wrapped: { [name: string]: unknown } = { ...handlers };
  for (const [name, { kind }] of Object.entries<Method>(service.methods)) {
    const handler = wrapped[name] as StreamHandler | undefined;
    if (!handler) continue;
    if (kind === "unary") {
      wrapped[name] = (request: unknown, call: CallContext) =>
        running.during(handler(request, call));
    } else if (kind === "bidi") {
      wrapped[name] = (requests: AsyncIterable<unknown>, call: CallContext) =>
        handler(untilDraining(requests, draining), call);
    } else if (kind === "server_stream") {
      wrapped[name] = async function* (
        request: unknown,
        { signal, metadata, peer }: CallContext,
      ): AsyncIterable<unknown> {
        // Also aborts handlers that wait for something other than a request.
        const either = new JoinedSignal(signal, draining);
        const call = { signal: either.signal, metadata, peer };
        try {
          yield* untilDraining(handler(request, call), draining);
        } finally {
          either.close();
        }
      };
    }
  }
  return wrapped as Handlers<M>;
}

async function* untilDraining<T>(
  items: AsyncIterable<T>,
  draining: AbortSignal,
): AsyncGenerator<T, void, void> {
  const iterator = items[Symbol.asyncIterator]();
  const drained = new AbortController();
  const onDrain = (): void =>
    drained.abort(
      new ConveyorError(
        Code.Unavailable,
        "Stream ended: the server is draining",
      ),
    );
  if (draining.aborted) onDrain();
  else draining.addEventListener("abort", onDrain);
  try {
    while (true) {
      // A race with one lasting promise would keep each item until the stream ends.
      const { done, value } = await abortable(iterator.next(), drained.signal);
      if (done) return;
      yield value;
    }
  } finally {
    draining.removeEventListener("abort", onDrain);
    // Not awaited, as an iterator that waits for its next item returns only after it.
    iterator.return?.().catch(() => {});
  }
}
