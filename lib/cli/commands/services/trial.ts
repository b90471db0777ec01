/** The calls of `check-service` to one service, and the records that it sends. */
import {
  asConveyorError,
  Code,
  ConveyorError,
  hasCode,
  notAccepted,
} from "../../../base/errors.ts";
import type { Flags } from "../../arguments/flags.ts";
import { noNulls } from "../../../core/records/cell_marks.ts";
import type { Transport } from "../../../core/net/transport.ts";
import type { MessageInit } from "../../../../proto/codec.ts";
import type { Record } from "../../../../proto/messages/common.ts";
import { type Method, rawMethod } from "../../../../proto/service.ts";
import { sinkService, transformService } from "../../../../proto/services.ts";
import {
  checkPullWaitMs,
  checkSamplesMax,
} from "../../../../clients/limits.ts";
import type { Call } from "../../command.ts";
import { readRecords, recordMaker } from "../records/record_input.ts";

/** The source of the samples, so that a sink's owner can find them. */
export const checkerName = "check-service";

export interface Trial {
  readonly transport: Transport;
  readonly flags: Flags;
  /** Never empty. They have no ids. */
  readonly samples: readonly Record[];
}

/** Resolves with the answer, or with the error of the call. */
export function ask<I, O>(
  { transport }: Trial,
  method: Method<I, O, "unary">,
  request: MessageInit<I>,
): Promise<O | ConveyorError> {
  return transport.unary(method, request)
    .then(({ message }) => message, asConveyorError);
}

/** The answer of an optional method. A call with records reports a failure better. */
export async function stated<I, O>(
  trial: Trial,
  method: Method<I, O, "unary">,
): Promise<O | undefined> {
  const answer = await ask(trial, method, {} as MessageInit<I>);
  return answer instanceof ConveyorError ? undefined : answer;
}

/** Finds a method without running it: no server can parse this request, but it looks for the method first. */
export function knock(
  trial: Trial,
  method: Method<unknown, unknown, "unary">,
): Promise<Uint8Array | ConveyorError> {
  return ask(trial, rawMethod(method), Uint8Array.of(0xff));
}

/** The methods that no router calls, and the methods that it calls in their place. */
const streams = [
  {
    role: "transform",
    method: rawMethod(transformService.methods.processStream),
    unused: "ProcessStream",
    used: "ProcessBatch",
  },
  {
    role: "sink",
    method: rawMethod(sinkService.methods.writeStream),
    unused: "WriteStream",
    used: "WriteBatch",
  },
] as const;

/** For a service without the batch method of a role, or of any role. Sends no record. Undefined if it has no stream either. */
export async function streamFault(
  { transport }: Trial,
  wanted: string | undefined,
): Promise<string | undefined> {
  for (const { role, method, unused, used } of streams) {
    if (wanted !== undefined && wanted !== role) continue;
    const answers = transport.stream(method, ReadableStream.from([]), {
      timeoutMs: checkPullWaitMs,
    });
    try {
      for await (const _ of answers) break;
    } catch (error) {
      if (hasCode(error, Code.Unimplemented, Code.Unavailable)) continue;
    }
    return `It has ${unused}, but no ${used}. The router never calls ${unused}, so implement ${used}.`;
  }
}

export function isMissing(answer: unknown): boolean {
  return hasCode(answer, Code.Unimplemented);
}

export async function readSamples({ flags, note }: Call): Promise<Record[]> {
  const path = flags.text("file");
  if (path === undefined) {
    const make = recordMaker(flags, "", undefined);
    return [1, 2, 3].map((line) => {
      const text = `{"id":${line},"text":"sample ${line}"}`;
      return make({ end: { line }, payload: new TextEncoder().encode(text) });
    });
  }
  const samples: Record[] = [];
  for await (const read of readRecords(path, flags, undefined, note)) {
    samples.push(...read.map(({ record }) => record));
    if (samples.length >= checkSamplesMax) break;
  }
  if (samples.length > 0) return samples.slice(0, checkSamplesMax);
  throw notAccepted("--file", "it has no record");
}

/** One sample for each number, as a router sends it. */
export function numbered(
  { samples }: Trial,
  numbers: readonly bigint[],
  recordType = "",
): Record[] {
  return numbers.map((sequenceNumber, at) => {
    const sample = samples[at % samples.length]!;
    const key = `${checkerName}/${sequenceNumber}`;
    return {
      ...sample,
      id: {
        sourceId: checkerName,
        partition: 3,
        sequenceNumber,
        idempotencyKey: new TextEncoder().encode(key),
      },
      recordType: sample.recordType || recordType,
      cells: sample.cells ?? noNulls,
    };
  });
}
