/** Sends OTLP requests over gRPC. */
import { systemClock } from "../../base/clock.ts";
import {
  asConveyorError,
  Code,
  ConveyorError,
  hasCode,
  UnansweredError,
} from "../../base/errors.ts";
import { Channel } from "../../core/net/channel.ts";
import { compressing } from "../../core/net/runtime/compressed_calls.ts";
import { connectionIdleMs } from "../shared/connection/limits.ts";
import { Shared } from "../shared/connection/shared.ts";
import { httpAnswerBytesMax, httpRequestMs } from "../shared/http/limits.ts";
import { hostOf } from "../shared/contract/option.ts";
import { unknownFault } from "../shared/sink/unknown_fault.ts";
import { type OtlpSinkOptions, signals } from "./definition.ts";
import { grpcCoding } from "./grpc_coding.ts";
import { type Exporter, exportMethod, readAnswer } from "./protocol.ts";

/** One connection of HTTP/2 carries the calls of all stages with the same server and login. */
const channels = new Shared<
  { opened: Promise<Channel>; close(): Promise<void> }
>();

export async function grpcExporter(
  options: OtlpSinkOptions,
): Promise<Exporter> {
  const { url, headers, tls, compression } = options;
  const { value, release } = channels.take(
    [url, headers, tls, compression],
    () => {
      const opened = channelTo(options);
      return { opened, close: async () => await (await opened).close() };
    },
  );
  const channel = await value.opened.catch(async (error) => {
    await release();
    throw error;
  });
  return {
    async check() {
      let refusal: unknown;
      // A server may have only some signals, or allow only some to this login.
      for (const signal of options.signal ? [options.signal] : signals) {
        try {
          await channel.unary(exportMethod(signal), new Uint8Array(0), {
            timeoutMs: httpRequestMs,
          });
          return;
        } catch (thrown) {
          if (hasCode(thrown, Code.InvalidArgument)) return;
          refusal = thrown;
          if (!hasCode(thrown, Code.Unimplemented, Code.PermissionDenied)) {
            break;
          }
        }
      }
      throw exportError(url, refusal, checkCode);
    },
    async send(signal, request, call) {
      await call.checkLease?.();
      const leftMs = call.deadlineMs - systemClock.monotonicMs();
      return await channel.unary(
        exportMethod(signal),
        request,
        { signal: call.signal, timeoutMs: Math.max(1, Math.ceil(leftMs)) },
      ).then(({ message }) => readAnswer(message)).catch((error) => {
        throw exportError(url, error, writeCode);
      });
    },
    close: release,
  };
}

function channelTo(
  { url, headers, tls, compression }: OtlpSinkOptions,
): Promise<Channel> {
  return Channel.open(`${new URL(url).protocol}//${hostOf(url)}`, {
    metadata: Object.fromEntries(headers),
    ...tls && {
      tls: {
        ...tls.ca && { ca: tls.ca },
        ...tls.cert && tls.key && { cert: tls.cert, key: tls.key },
      },
    },
  }, {
    "grpc.client_idle_timeout_ms": connectionIdleMs,
    ...compression && compressing(grpcCoding(compression, httpAnswerBytesMax)),
  });
}

function exportError(
  url: string,
  thrown: unknown,
  codeOf: (error: ConveyorError) => Code,
): ConveyorError {
  const error = asConveyorError(thrown);
  return new ConveyorError(
    codeOf(error),
    `Cannot export to ${url}: ${error.message}`,
    {
      retryDelayMs: error.retryDelayMs,
    },
  );
}

/** OTLP forbids a retry after these codes. */
const final: ReadonlySet<Code> = new Set([
  Code.AlreadyExists,
  Code.FailedPrecondition,
  Code.Internal,
  Code.Unknown,
]);

/** These codes can be about one record, or about all, as by the login, the address or the method. */
const unexplained: ReadonlySet<Code> = new Set([
  Code.Aborted,
  Code.NotFound,
  Code.PermissionDenied,
  Code.Unimplemented,
]);

function writeCode(error: ConveyorError): Code {
  if (error.code === Code.DeadlineExceeded) return error.code;
  const code = checkCode(error);
  if (error instanceof UnansweredError) return code;
  if (final.has(error.code)) return Code.InvalidArgument;
  if (unexplained.has(error.code)) return unknownFault;
  // Without a delay, OTLP does not promise that a retry can pass. The request may exceed a whole quota.
  const mayLast = error.code === Code.ResourceExhausted &&
    code === Code.Unavailable && error.retryDelayMs === undefined;
  return mayLast ? Code.DeadlineExceeded : code;
}

function checkCode(error: ConveyorError): Code {
  switch (error.code) {
    case Code.InvalidArgument:
      return error instanceof UnansweredError
        ? Code.Unavailable
        : Code.InvalidArgument;
    case Code.ResourceExhausted:
      // Servers use this code for a request that is too large, and for overload.
      return /larger than max|exceeds maximum size/i.test(error.message)
        ? Code.InvalidArgument
        : Code.Unavailable;
    case Code.Unauthenticated:
    case Code.PermissionDenied:
    case Code.Unimplemented:
      return Code.FailedPrecondition;
    default:
      return Code.Unavailable;
  }
}
