/** Sends each record as one OTLP request over gRPC. */
import { systemClock } from "../../../base/clock.ts";
import {
  asConveyorError,
  Code,
  ConveyorError,
  quote,
  UnansweredError,
} from "../../../base/errors.ts";
import { Channel } from "../../../net/channel.ts";
import type { SinkDriver, WriteCall } from "../../contract.ts";
import { hostOf } from "../../option.ts";
import { httpRequestMs } from "../../limits.ts";
import { sendEach } from "../../parts/send_each.ts";
import { unknownFault } from "../../parts/unknown_fault.ts";
import {
  countItems,
  exportMethod,
  readAnswer,
  recordTypeOf,
} from "./protocol.ts";
import { type OtlpSinkOptions, type Signal, signals } from "./definition.ts";

export const driver: SinkDriver<OtlpSinkOptions> = {
  async check(options) {
    const channel = await channelTo(options);
    const { url, signal = "traces" } = options;
    try {
      // An empty request stores nothing.
      await channel.unary(exportMethod(signal), new Uint8Array(0), {
        timeoutMs: httpRequestMs,
      });
    } catch (thrown) {
      const { code } = asConveyorError(thrown);
      const servesOthers = code === Code.Unimplemented && !options.signal;
      if (code !== Code.InvalidArgument && !servesOthers) {
        throw exportError(url, thrown, checkCode);
      }
    } finally {
      await channel.close();
    }
    return [];
  },
  async open(options, { log }) {
    const { url, concurrency } = options;
    const channel = await channelTo(options);
    let lastWarning = "";
    const send = async (
      recordType: string,
      payload: Uint8Array,
      call: WriteCall,
    ): Promise<void> => {
      const signal = signalOf(recordType, options.signal);
      // Many servers answer Internal to malformed bytes, which would look like an outage.
      const items = countItems(signal, payload);
      const leftMs = call.deadlineMs - systemClock.monotonicMs();
      const { rejected, message } = await channel.unary(
        exportMethod(signal),
        payload,
        { signal: call.signal, timeoutMs: Math.max(1, Math.ceil(leftMs)) },
      ).then(({ message }) => readAnswer(message)).catch((error) => {
        throw exportError(url, error, writeCode);
      });
      // OTLP forbids a retry after a partial success, and does not say which items were rejected.
      if (rejected > 0) {
        throw new ConveyorError(
          Code.InvalidArgument,
          `${url} rejected ${rejected} of ${items} items: ${message}`,
        );
      }
      if (message === "" || message === lastWarning) return;
      lastWarning = message;
      log.warn("Request accepted with a warning", { warning: message });
    };
    return {
      write: (batch, call) =>
        sendEach(
          batch,
          call,
          concurrency,
          (i) => send(batch.recordType(i), batch.payload(i), call),
        ),
      close: () => channel.close(),
    };
  },
};

function channelTo({ url, headers, tls }: OtlpSinkOptions): Promise<Channel> {
  return Channel.open(`${new URL(url).protocol}//${hostOf(url)}`, {
    metadata: Object.fromEntries(headers),
    ...tls && {
      tls: {
        ...tls.ca && { ca: tls.ca },
        ...tls.cert && tls.key && { cert: tls.cert, key: tls.key },
      },
    },
  });
}

function signalOf(
  recordType: string,
  fallback: Signal | undefined,
): Signal {
  const signal = signals.find((each) => recordTypeOf(each) === recordType) ??
    fallback;
  if (signal !== undefined) return signal;
  const types = signals.map(recordTypeOf).join(", ");
  throw new ConveyorError(
    Code.InvalidArgument,
    `Without "signal", the record type must be one of ${types}, found ${
      quote(recordType)
    }`,
  );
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

/** OTLP expects no success from a retry after these codes, but they do not say who is at fault. */
const lasting: ReadonlySet<Code> = new Set([
  Code.AlreadyExists,
  Code.FailedPrecondition,
  Code.Internal,
  Code.NotFound,
  Code.PermissionDenied,
  Code.Unimplemented,
  Code.Unknown,
]);

function writeCode(error: ConveyorError): Code {
  if (error.code === Code.DeadlineExceeded) return error.code;
  return lasting.has(error.code) && !(error instanceof UnansweredError)
    ? unknownFault
    : checkCode(error);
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
