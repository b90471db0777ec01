/**
 * Sends dead letters to a sink service, if a pipeline names one instead of the store of the node.
 * Each is sent as the failed record, with the failure in its metadata. The router deletes its copy
 * when the sink has confirmed the record.
 */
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
import { blame } from "../../base/retry.ts";
import type {
  FailedRecord,
  ServiceDirectory,
  ServiceInstance,
} from "../flow/ports.ts";
import { attemptTimeoutMs } from "../limits.ts";
import type { ServiceSelection } from "../pipeline/types.ts";
import type { LetterSinkPort } from "./letter.ts";

const writeRequest = sinkService.methods.writeBatch.request;
const writeResponse = sinkService.methods.writeBatch.response;

export class SinkLetters implements LetterSinkPort {
  readonly #services: ServiceDirectory;
  /** Dead letters of a batch that the sink accepted, though not the whole batch. */
  readonly #taken: WeakSet<FailedRecord> = new WeakSet();
  /** By the name of the sink. */
  readonly #selections: Map<string, ServiceSelection> = new Map();

  constructor(services: ServiceDirectory) {
    this.#services = services;
  }

  async put(
    serviceName: string,
    letters: readonly FailedRecord[],
    signal: AbortSignal,
  ): Promise<readonly FailedRecord[]> {
    const left = letters.filter((letter) => !this.#taken.has(letter));
    if (left.length === 0) return [];
    try {
      return await this.#send(serviceName, left, signal);
    } catch (error) {
      const { code } = asConveyorError(error);
      if (blame(code) !== "record") throw error;
      if (left.length === 1) return left;
      // The sink does not say which record is bad. Halving the batch finds it.
      const half = left.length >> 1;
      return [
        ...await this.put(serviceName, left.slice(0, half), signal),
        ...await this.put(serviceName, left.slice(half), signal),
      ];
    }
  }

  async #send(
    serviceName: string,
    letters: readonly FailedRecord[],
    signal: AbortSignal,
  ): Promise<readonly FailedRecord[]> {
    const { port } = this.#pick(serviceName);
    const request = writeRequest.encode({
      sinkId: serviceName,
      batch: { records: letters.map(withReason) },
      options: {
        requireAck: true,
        timeoutMs: attemptTimeoutMs,
        guarantee: DeliveryGuarantee.AtLeastOnce,
      },
    });
    const limits = { timeoutMs: attemptTimeoutMs, signal };
    const answer = writeResponse.decode(
      await port.call(request, { ...limits, records: letters.length }),
    );
    const { taken, refused, reason } = outcomesOf(letters, answer);
    if (
      answer.status === WriteStatus.Pending && taken.length > 0 &&
      !await port.flush(serviceName, { ...limits, records: 0 })
    ) throw refusal(serviceName, "it did not flush the dead letters");
    for (const letter of taken) this.#taken.add(letter);
    const known = taken.length + refused.length;
    if (known === letters.length) return refused;
    throw refusal(
      serviceName,
      `it accepted ${taken.length} of ${letters.length}${
        reason && `: ${reason}`
      }`,
    );
  }

  #pick(serviceName: string): ServiceInstance<"sink"> {
    const sink = this.#services.pick({
      kind: "sink",
      pipelineId: "",
      stageId: serviceName,
      selector: this.#selectionOf(serviceName),
      pulled: false,
      keyHash: 0,
      leaveOut: () => false,
    });
    if (sink === undefined) {
      throw refusal(serviceName, "no healthy instance is registered");
    }
    if (sink === "busy") throw refusal(serviceName, "all instances are busy");
    return sink;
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
  { status, results }: WriteBatchResponse,
): {
  readonly taken: readonly FailedRecord[];
  /** Refused for good. */
  readonly refused: readonly FailedRecord[];
  readonly reason: string;
} {
  if (results.length === 0) {
    const all = status === WriteStatus.Success ||
      status === WriteStatus.Pending;
    return { taken: all ? letters : [], refused: [], reason: "" };
  }
  const owed = Map.groupBy(
    letters,
    (letter) => keyOf(recordCodec.decode(letter.record).id),
  );
  const taken: FailedRecord[] = [];
  const refused: FailedRecord[] = [];
  let reason = "";
  for (const { recordId, success, retryable, error } of results) {
    const letter = owed.get(keyOf(recordId))?.shift();
    if (letter === undefined) continue;
    if (success) taken.push(letter);
    else if (!retryable) refused.push(letter);
    reason ||= error;
  }
  return { taken, refused, reason };
}

/** The record with the failure in its metadata. */
function withReason(letter: FailedRecord): Record {
  const decoded = recordCodec.decode(letter.record);
  return {
    ...decoded,
    metadata: {
      ...decoded.metadata,
      "conveyor/dead-letter-pipeline": letter.pipelineId,
      "conveyor/dead-letter-stage": letter.stageId,
      "conveyor/dead-letter-code": letter.errorCode,
      "conveyor/dead-letter-message": letter.errorMessage,
      "conveyor/dead-letter-attempts": `${letter.attempts}`,
    },
  };
}

function keyOf(id: Record["id"]): string {
  return JSON.stringify([
    id?.sourceId,
    id?.partition,
    `${id?.sequenceNumber}`,
  ]);
}

function refusal(serviceName: string, reason: string): ConveyorError {
  return new ConveyorError(
    Code.Unavailable,
    `Cannot send dead letters to sink service ${quote(serviceName)}: ${reason}`,
  );
}
