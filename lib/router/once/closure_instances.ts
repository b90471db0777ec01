/** Closures of the calling program as instances of services. No request is freed, because a closure may keep its records. */
import { sinkService } from "../../../proto/services.ts";
import { abortable } from "../../base/abortable.ts";
import { asConveyorError, Code, ConveyorError } from "../../base/errors.ts";
import { systemScheduler } from "../../base/scheduler.ts";
import { asStageInput } from "../../core/records/plain_views.ts";
import type { SinkContext } from "../../sdk/serve_sink.ts";
import type {
  FunctionRecord,
  RecordFunction,
} from "../../sdk/serve_transform.ts";
import { sinkHandlers } from "../../sdk/sink_service.ts";
import { callClosure } from "../../functions/closure_call.ts";
import type { CallContext } from "../../core/net/rpc/handler.ts";
import type { ServiceInstance, TransformPort } from "../../core/flow/ports.ts";

export type SinkCallback = (
  record: FunctionRecord,
  context: SinkContext,
) => unknown;

export function transformInstance(
  id: string,
  closure: RecordFunction,
): ServiceInstance<"transform"> {
  const call = limited((request, { signal }) =>
    callClosure(closure, request, signal)
  );
  return { id, port: { call } };
}

/** The handlers of the kit call `write`, as they do behind a server. */
export function sinkInstance(
  id: string,
  write: SinkCallback,
): ServiceInstance<"sink"> {
  const { writeBatch } = sinkHandlers(
    { write },
    { id, concurrency: 1, order: "key", report: () => {} },
    false,
    undefined,
    asStageInput,
  );
  const { request, response } = sinkService.methods.writeBatch;
  const call = limited(async (bytes, context) =>
    response.encode(await writeBatch!(request.decode(bytes), context))
  );
  return { id, port: { call }, answersInOrder: true };
}

/** Ends a call at its timeout, and when its answer is no longer needed. */
function limited(
  answer: (
    request: Uint8Array,
    call: CallContext,
  ) => Promise<Uint8Array>,
): TransformPort["call"] {
  return async (request, { timeoutMs, signal: unwanted }) => {
    const call = new AbortController(), { signal } = call;
    const abort = (): void => call.abort();
    const cancel = timeoutMs && systemScheduler.after(timeoutMs, () => {
      const message = `The closure did not return within ${timeoutMs} ms`;
      call.abort(new ConveyorError(Code.DeadlineExceeded, message));
    });
    if (unwanted.aborted) abort();
    unwanted.addEventListener("abort", abort);
    try {
      const timeLeftMs = timeoutMs ?? Infinity;
      const context = { signal, metadata: {}, peer: "", timeLeftMs };
      return await abortable(answer(request, context), signal);
    } catch (error) {
      throw asConveyorError(error);
    } finally {
      unwanted.removeEventListener("abort", abort);
      if (cancel) cancel();
    }
  };
}
