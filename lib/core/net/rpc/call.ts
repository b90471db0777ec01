/**
 * Runs handlers under grpc-js. Requests are decoded inside the handler, so that malformed bytes get
 * the status InvalidArgument. The server reads no faster than the handler, and writes no faster
 * than the caller reads. Errors become a status in one place.
 */
import { plainClient } from "../../../base/address_forms.ts";
import { systemClock } from "../../../base/clock.ts";
import { Code, ConveyorError } from "../../../base/errors.ts";
import { log } from "../../../base/log.ts";
import {
  type CallLimits,
  type GatedCall,
  gatedCalls,
} from "../access/gated_calls.ts";
import type { grpc } from "../runtime/grpc.ts";
import {
  type MessageReader,
  MessageWriter,
  readMessages,
} from "../runtime/message_stream.ts";
import { metadataFromGrpc, statusFromError } from "../runtime/status.ts";
import type { Method } from "../../../../proto/service.ts";
import type { CallContext } from "./handler.ts";
import type { OpenCalls } from "./open_calls.ts";
import {
  answersPing,
  connectionOf,
  type HandledStream,
  streamOf,
} from "./served_stream.ts";
import { asMalformed } from "./malformed.ts";
import { StreamHeaders } from "./stream_headers.ts";

/** Reports an error that is the fault of the server. */
export type FaultReport = (path: string, error: unknown) => void;

type UnaryHandler = (request: unknown, context: CallContext) => unknown;
type AnyHandler = (request: never, context: CallContext) => unknown;
/** The common properties of all kinds of grpc-js calls. */
interface ServerCall {
  readonly metadata: grpc.Metadata;
  getPeer(): string;
  getHost(): string;
  getDeadline(): grpc.Deadline;
  on(event: string, listener: () => void): unknown;
}

/** Creates the grpc-js handler for one method. */
export function handleCalls(
  method: Method,
  handler: AnyHandler,
  open: OpenCalls,
  report: FaultReport,
): grpc.UntypedHandleCall {
  return method.kind === "unary"
    ? handleUnary(method, handler as UnaryHandler, open, report)
    : handleStream(method, handler, open, report);
}

function handleUnary(
  method: Method,
  handler: UnaryHandler,
  open: OpenCalls,
  report: FaultReport,
): grpc.handleUnaryCall<Uint8Array, Uint8Array> {
  return async (call, callback) => {
    const context = new ServerCallContext(call, open);
    try {
      const answer = await handler(
        decodeRequest(method, call.request, context.limits),
        context,
      );
      context.requireUnstopped();
      callback(null, context.shownAnswer(encodeAnswer(method, answer)));
    } catch (error) {
      callback(answerError(method, error, context, report));
    } finally {
      context.end();
    }
  };
}

function handleStream(
  method: Method,
  handler: AnyHandler,
  open: OpenCalls,
  report: FaultReport,
): grpc.handleBidiStreamingCall<Uint8Array, Uint8Array> {
  return async (call) => {
    const context = new StreamContext(call, open);
    try {
      const writer = new MessageWriter(call, [
        "cancelled",
      ]);
      for await (const answer of answersOf(method, handler, call, context)) {
        const shown = context.shownAnswer(encodeAnswer(method, answer));
        if (shown === undefined) continue;
        const written = writer.write(shown);
        // Waits only if the peer reads slowly, because each `await` costs time.
        if (!(written instanceof Promise ? await written : written)) break;
      }
      writer.end();
    } catch (error) {
      call.emit("error", answerError(method, error, context, report));
    } finally {
      context.end();
    }
  };
}

/** Runs a handler of any kind, and returns its answers as a stream. */
function answersOf(
  method: Method,
  handler: AnyHandler,
  call: grpc.ServerDuplexStream<Uint8Array, Uint8Array>,
  context: StreamContext,
): AsyncIterable<unknown> {
  const requests = readMessages(
    call,
    ["cancelled", "error"],
    () =>
      new ConveyorError(
        Code.Canceled,
        `Cannot read more requests of "${method.path}": the caller left`,
      ),
    (message) => decodeRequest(method, message, context.limits),
  );
  // The handler of a single request can refuse the call only when it has that request.
  if (method.kind !== "server_stream") context.headers.sendSoon();
  // The handler gets the stream directly, because ten thousand streams can have messages at a time.
  return method.kind === "bidi"
    ? handler(requests as never, context) as AsyncIterable<unknown>
    : answersToOne(method, handler, requests, context);
}

async function* answersToOne(
  method: Method,
  handler: AnyHandler,
  requests: MessageReader<unknown>,
  context: StreamContext,
): AsyncGenerator<unknown, void, void> {
  if (method.kind === "client_stream") {
    yield await handler(requests as never, context);
    return;
  }
  const { value: request, done } = await requests.next();
  if (done) {
    throw new ConveyorError(
      Code.InvalidArgument,
      `Cannot answer "${method.path}": the call ended without a request`,
    );
  }
  context.headers.sendSoon();
  yield* handler(request as never, context) as AsyncIterable<unknown>;
}

function decodeRequest(
  method: Method,
  bytes: Uint8Array,
  limits: CallLimits | undefined,
): unknown {
  try {
    limits?.check(bytes);
    return method.request.decode(bytes);
  } catch (cause) {
    throw asMalformed(cause, `read the request of "${method.path}"`);
  }
}

/**
 * Catches errors of `report`. Otherwise they would end the process, and the call would get no
 * answer.
 */
function reportSafely(
  report: FaultReport,
  path: string,
  error: unknown,
): void {
  try {
    report(path, error);
  } catch (cause) {
    log.error("Error report failed", { path, error, cause });
  }
}

/** Encodes an answer. If that fails, the handler is at fault and not the caller. */
function encodeAnswer(method: Method, answer: unknown): Uint8Array {
  try {
    return method.response.encode(answer as object);
  } catch (cause) {
    throw new ConveyorError(
      Code.Internal,
      `Cannot write the answer of "${method.path}": ${
        (cause as Error).message
      }`,
      { cause },
    );
  }
}

function answerError(
  method: Method,
  error: unknown,
  context: ServerCallContext,
  report: FaultReport,
): Partial<grpc.StatusObject> {
  // After the caller has left, an error of the handler is expected.
  const isServerFault = !(error instanceof ConveyorError) ||
    error.code === Code.Internal;
  if (isServerFault && !context.left) reportSafely(report, method.path, error);
  return statusFromError(context.limits?.shownError(error) ?? error);
}

/** The context of a gRPC call. It creates an abort signal only if the handler uses it. */
class ServerCallContext implements CallContext {
  readonly #call: ServerCall;
  readonly #open: OpenCalls;
  readonly #stream: HandledStream | undefined;
  readonly #gated: GatedCall | undefined;
  #controller: AbortController | undefined;
  #metadata: CallContext["metadata"] | undefined;
  /** Number of the call in `OpenCalls`. 0 if it is not there. */
  #number = 0;
  #ended = false;
  #left = false;
  /** The caller has not cancelled, so it gets Unavailable and can call another server. */
  readonly #onStop = (): void =>
    this.#abort(Code.Unavailable, "the server is stopping");

  constructor(call: ServerCall, open: OpenCalls) {
    this.#call = call;
    this.#open = open;
    this.#gated = gatedCalls.get(call.metadata);
    this.#stream = streamOf(call);
    this.#stream?.handlerStarted();
    // grpc-js emits this event after finished calls too. It means a cancellation only before the
    // end.
    call.on("cancelled", () => {
      if (this.#ended) return;
      this.#left = true;
      this.#abort(Code.Canceled, "the caller left");
    });
  }

  /** The answer as the caller's token may see it. Undefined if a stream must leave it out. */
  shownAnswer(answer: Uint8Array): Uint8Array | undefined {
    if (this.#gated === undefined) return answer;
    const { withoutWords, limits } = this.#gated;
    const bytes = withoutWords ? withoutWords(answer) : answer;
    return limits ? limits.shownAnswer(bytes) : bytes;
  }

  get signal(): AbortSignal {
    if (!this.#controller) {
      this.#controller = new AbortController();
      if (this.#left) this.#abort(Code.Canceled, "the caller left");
      else if (this.#open.stopped) this.#onStop();
      else this.#number = this.#open.add(this.#onStop);
    }
    return this.#controller.signal;
  }

  get metadata(): CallContext["metadata"] {
    return this.#metadata ??= metadataFromGrpc(this.#call.metadata);
  }

  get peer(): string {
    return plainClient(this.#call.getPeer());
  }

  get caller(): string | undefined {
    return this.#gated?.caller;
  }

  get role(): CallContext["role"] {
    return this.#gated?.role;
  }

  get reach(): CallContext["reach"] {
    return this.limits?.reach;
  }

  takeOverSourceIds(): ((sourceId: string) => void) | undefined {
    return this.limits?.takeOverSourceIds();
  }

  get limits(): CallLimits | undefined {
    return this.#gated?.limits;
  }

  get host(): string {
    return this.#call.getHost();
  }
  readonly answersPing = (timeoutMs: number): Promise<boolean> =>
    answersPing(this.#call, timeoutMs);

  get isConnected(): CallContext["isConnected"] {
    return connectionOf(this.#call);
  }

  get timeLeftMs(): number {
    return Math.max(0, Number(this.#call.getDeadline()) - systemClock.nowMs());
  }

  /** True if the caller left before the call was answered. */
  get left(): boolean {
    return this.#left;
  }

  /** Must be called when the call is answered. */
  end(): void {
    this.#ended = true;
    this.#open.remove(this.#number);
    this.#stream?.handlerEnded();
  }

  /**
   * Throws if the server has stopped the handler. It may have done only half of its work, so its
   * answer is invalid.
   */
  requireUnstopped(): void {
    if (this.#left || !this.#controller?.signal.aborted) return;
    throw new ConveyorError(
      Code.Canceled,
      "Cannot answer: the server stopped before the handler finished",
    );
  }

  #abort(code: Code, reason: string): void {
    this.#controller?.abort(
      new ConveyorError(code, `Cannot continue: ${reason}`),
    );
  }
}

class StreamContext extends ServerCallContext {
  readonly headers: StreamHeaders;

  constructor(
    call: grpc.ServerDuplexStream<Uint8Array, Uint8Array>,
    open: OpenCalls,
  ) {
    super(call, open);
    this.headers = new StreamHeaders(call);
  }

  holdHeaders(): () => void {
    return this.headers.hold();
  }

  override end(): void {
    this.headers.close();
    super.end();
  }
}
