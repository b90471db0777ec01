/**
 * Sends dead letters to a sink, if a pipeline names one instead of the store of the node. A service gets
 * the failed record, with the failure in its metadata. A connector gets it in an envelope. The record is
 * settled when the sink has confirmed its dead letter.
 */
import { abortable } from "../../base/abortable.ts";
import type { Record } from "../../../proto/messages/common.ts";
import {
  DeliveryGuarantee,
  type WriteBatchResponse,
  WriteStatus,
} from "../../../proto/messages/sink.ts";
import { sinkService } from "../../../proto/services.ts";
import { recordCodec } from "../../../proto/shared_codecs.ts";
import {
  asConveyorError,
  Code,
  ConveyorError,
  quote,
} from "../../base/errors.ts";
import { log } from "../../base/log.ts";
import { blamesRecord } from "../../base/thrown_errors.ts";
import { answeredPending } from "../flow/failure.ts";
import type {
  FailedRecord,
  ServiceDirectory,
  ServiceInstance,
} from "../flow/ports.ts";
import { type Named, pairResults } from "../flow/calls/result_pairs.ts";
import { attemptTimeoutMs } from "../limits.ts";
import type { ServiceSelection } from "../topology/types.ts";
import { letterStageId } from "../topology/letter_stage.ts";
import type { LetterHead, LetterSink, LetterSinkPort } from "./letter.ts";

const writeRequest = sinkService.methods.writeBatch.request;
const writeResponse = sinkService.methods.writeBatch.response;

/** Makes the record that a connector gets for a dead letter. */
export type Envelope = (letter: FailedRecord) => Record;

/** Resolves with the dead letters that must be stored on the node all the same. */
export async function putIntoSink(
  port: LetterSinkPort,
  sink: LetterSink,
  letters: readonly FailedRecord[],
  signal: AbortSignal,
): Promise<readonly FailedRecord[]> {
  // A replayed dead letter that failed again stays here, with its history.
  const { returned = [], others = [] } = Object.groupBy(
    letters,
    ({ replayOf, replaces }) => replayOf || replaces ? "returned" : "others",
  );
  const refused = others.length === 0
    ? []
    : await port.put(sink, others, signal);
  if (refused.length > 0) {
    log.warn("A sink refused dead letters; they are stored here instead", {
      sinkService: nameOf(sink),
      letters: refused.length,
    });
  }
  return [...returned, ...refused];
}

export class SinkLetters implements LetterSinkPort {
  readonly #services: ServiceDirectory;
  readonly #envelope: Envelope;
  /** Dead letters of a batch that the sink accepted, though not the whole batch. */
  readonly #taken: WeakSet<FailedRecord> = new WeakSet();
  /** By the name of the sink. */
  readonly #selections: Map<string, ServiceSelection> = new Map();

  constructor(services: ServiceDirectory, envelope: Envelope) {
    this.#envelope = envelope;
    this.#services = services;
  }

  async put(
    sink: LetterSink,
    letters: readonly FailedRecord[],
    signal: AbortSignal,
  ): Promise<readonly FailedRecord[]> {
    const left = letters.filter((letter) => !this.#taken.has(letter));
    if (left.length === 0) return [];
    try {
      return await this.#send(sink, left, signal);
    } catch (error) {
      if (!blamesRecord(asConveyorError(error))) throw error;
      if (left.length === 1) return left;
      // The sink does not say which record is bad. Halving the batch finds it.
      const half = left.length >> 1;
      return [
        ...await this.put(sink, left.slice(0, half), signal),
        ...await this.put(sink, left.slice(half), signal),
      ];
    }
  }

  async #send(
    sink: LetterSink,
    letters: readonly FailedRecord[],
    signal: AbortSignal,
  ): Promise<readonly FailedRecord[]> {
    const { pipelineId } = letters[0]!;
    const { port, recordsMax = Infinity } = await this.#pick(
      sink,
      pipelineId,
      signal,
    );
    if (letters.length > recordsMax) {
      const refused = [];
      for (let at = 0; at < letters.length; at += recordsMax) {
        const some = letters.slice(at, at + recordsMax);
        refused.push(...await this.put(sink, some, signal));
      }
      return refused;
    }
    const records = withTags(
      letters.map(typeof sink === "string" ? withReason : this.#envelope),
    );
    const request = writeRequest.encode({
      sinkId: nameOf(sink),
      batch: { records },
      options: {
        requireAck: true,
        timeoutMs: attemptTimeoutMs,
        guarantee: DeliveryGuarantee.AtLeastOnce,
      },
    });
    const limits = { timeoutMs: attemptTimeoutMs, signal };
    const answer = writeResponse.decode(
      await Promise.resolve(
        port.call(request, { ...limits, records: letters.length }),
      ).catch((error) => {
        const { code, message } = asConveyorError(error);
        throw typeof sink === "string" ? error : refusal(sink, message, code);
      }),
    );
    if (answer.status === WriteStatus.Pending) {
      throw refusal(sink, answeredPending.message);
    }
    const { taken, refused, unclear, reason } = outcomesOf(
      letters,
      records,
      answer,
    );
    for (const letter of taken) this.#taken.add(letter);
    if (taken.length + refused.length + unclear.length === letters.length) {
      const all = [...refused];
      for (const one of unclear) {
        all.push(...await this.put(sink, [one], signal));
      }
      return all;
    }
    throw refusal(
      sink,
      `it accepted ${taken.length} of ${letters.length}${
        reason && `: ${reason}`
      }`,
    );
  }

  async #pick(
    sink: LetterSink,
    pipelineId: string,
    signal: AbortSignal,
  ): Promise<ServiceInstance<"sink">> {
    const room = Promise.withResolvers<void>();
    const request = {
      kind: "sink",
      ...typeof sink === "string"
        ? { pipelineId: "", stageId: sink, selector: this.#selectionOf(sink) }
        : { pipelineId, stageId: letterStageId, selector: sink },
      pulled: false,
      keyHash: 0,
      leaveOut: () => false,
      wake: room.resolve,
    } as const;
    const instance = this.#services.pick(request);
    if (typeof instance === "object") return instance;
    if (instance !== "busy") {
      throw refusal(sink, "no healthy instance is registered");
    }
    await abortable(room.promise, signal);
    return await this.#pick(sink, pipelineId, signal);
  }

  #selectionOf(serviceName: string): ServiceSelection {
    let selection = this.#selections.get(serviceName);
    if (selection === undefined) {
      selection = {
        serviceName,
        groupId: "",
        labels: new Map(),
        loadBalance: "round_robin",
      };
      this.#selections.set(serviceName, selection);
    }
    return selection;
  }
}

/**
 * Splits dead letters by the answer: written, and refused for good. The others have to be sent
 * again.
 */
function outcomesOf(
  letters: readonly FailedRecord[],
  records: readonly Record[],
  { status, results }: WriteBatchResponse,
): {
  readonly taken: readonly FailedRecord[];
  /** Refused for good. */
  readonly refused: readonly FailedRecord[];
  /** The answer does not show what became of them. Each is sent again, alone. */
  readonly unclear: readonly FailedRecord[];
  readonly reason: string;
} {
  if (results.length === 0) {
    const all = status === WriteStatus.Success;
    return { taken: all ? letters : [], refused: [], unclear: [], reason: "" };
  }
  const { recordOf, unclear } = pairResults(
    records.map(({ id }) => named(id)),
    results.map(({ recordId }) => named(recordId)),
    (at) => results[at]!.success ? "written" : `${results[at]!.retryable}`,
  );
  const taken: FailedRecord[] = [];
  const refused: FailedRecord[] = [];
  let reason = "";
  for (const [at, { success, retryable, error }] of results.entries()) {
    const letter = letters[recordOf[at]!];
    if (letter === undefined) continue;
    if (!success && !retryable) refused.push(letter);
    else if (success && status !== WriteStatus.Failed) taken.push(letter);
    else if (success && letters.length > 1) unclear.push(recordOf[at]!);
    reason ||= error;
  }
  const open = unclear.sort((a, b) => a - b);
  return { taken, refused, unclear: open.map((at) => letters[at]!), reason };
}

/** The record with the failure in its metadata. */
function withReason(letter: FailedRecord): Record {
  const decoded = recordCodec.decode(letter.record);
  return {
    ...decoded,
    metadata: { ...decoded.metadata, ...reasonMetadata(letter) },
  };
}

export function reasonMetadata(
  letter: FailedRecord | LetterHead,
): Record["metadata"] {
  return {
    "conveyor/dead-letter-pipeline": letter.pipelineId,
    "conveyor/dead-letter-stage": letter.stageId,
    "conveyor/dead-letter-code": letter.errorCode,
    "conveyor/dead-letter-message": letter.errorMessage,
    "conveyor/dead-letter-attempts": `${letter.attempts}`,
  };
}

/** Gives each record a tag if some have equal ids. */
function withTags(records: readonly Record[]): readonly Record[] {
  const ids = new Set(records.map(({ id }) => named(id).id));
  if (ids.size === records.length) return records;
  return records.map((record, at) => ({
    ...record,
    id: { ...record.id!, tag: at + 1 },
  }));
}

function named(id: Record["id"]): Named {
  return {
    id: `${id?.partition}/${id?.sequenceNumber}/${id?.sourceId}`,
    tag: id?.tag ?? 0,
  };
}

function nameOf(sink: LetterSink): string {
  return typeof sink === "string" ? sink : sink.serviceName;
}

function refusal(
  sink: LetterSink,
  reason: string,
  code = Code.Unavailable,
): ConveyorError {
  const kind = typeof sink === "string" ? "sink service" : "connector";
  return new ConveyorError(
    code,
    `Cannot send dead letters to ${kind} ${quote(nameOf(sink))}: ${reason}`,
  );
}
