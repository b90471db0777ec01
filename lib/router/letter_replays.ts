/**
 * Replays dead letters where their services are: on this router, or on a sidecar. If a replay on a
 * sidecar fails again, the dead letter returns with the answer and is stored here under its id.
 */
import type { DeadLetter } from "../../proto/messages/dead_letters.ts";
import { AckStatus } from "../../proto/messages/sidecar.ts";
import { rawMethod } from "../../proto/service.ts";
import { sidecarDataService } from "../../proto/services.ts";
import { WireWriter } from "../../proto/wire_writer.ts";
import { Code, ConveyorError, quote } from "../base/errors.ts";
import { timestampOf } from "../base/wire_time.ts";
import { ChannelPool } from "../net/channel_pool.ts";
import type { Dial } from "../net/rpc/dial.ts";
import { letterOf } from "../records/dead_letters/dead_letter_handler.ts";
import type { KvDeadLetters } from "../records/dead_letters/kv_dead_letters.ts";
import type { ReplayPort } from "../records/dead_letters/letter_replay.ts";
import type {
  Replay,
  ReplayOutcome,
} from "../records/flow/admission/replayer.ts";
import { sourceLineage } from "../records/flow/lineage.ts";
import { serviceConnectTimeoutMs } from "../records/limits.ts";
import { letterBoundsOf } from "./letter_bounds.ts";
import { relayTimeoutMs, sidecarReplaysMax } from "./limits.ts";
import {
  isUntransformed,
  type PlacedState,
  type ReplayPlace,
  replayPlace,
} from "./replay_place.ts";

const { receiveRecords } = sidecarDataService.methods;
const receive = rawMethod(receiveRecords);
const receiveRequest = sidecarDataService.methods.receiveRecords.request;
const receiveResponse = sidecarDataService.methods.receiveRecords.response;

export interface LetterReplaysParts {
  readonly nodeId: number;
  readonly state: PlacedState;
  readonly flow: ReplayPort;
  readonly letters: Pick<KvDeadLetters, "put">;
  /** Options to reach sidecars. */
  readonly dial: Dial;
}

/** Runs the replays of one router. */
export class LetterReplays implements ReplayPort, AsyncDisposable {
  readonly #parts: LetterReplaysParts;
  readonly #sidecars: ChannelPool;
  readonly #closing = new AbortController();
  #inFlight = 0;

  constructor(parts: LetterReplaysParts) {
    this.#parts = parts;
    this.#sidecars = new ChannelPool({
      ...parts.dial,
      connectTimeoutMs: serviceConnectTimeoutMs,
    });
  }

  /**
   * Like `Flow.replayFirst`. An outcome rejects with FailedPrecondition if neither this router nor a
   * sidecar reaches the services, or if a transformed record would start at the source.
   */
  replayFirst(wanted: readonly Replay[]): Promise<ReplayOutcome>[] {
    const { state, flow } = this.#parts;
    const here: Replay[] = [];
    for (const each of wanted) {
      const { replay, place } = placed(state, each, here.at(-1));
      if (place.kind === "router") {
        here.push(replay);
        continue;
      }
      if (here.length > 0) break;
      if (place.kind === "nowhere") {
        return [Promise.reject(refusal(Code.FailedPrecondition, place.reason))];
      }
      const hasRoom = this.#inFlight < sidecarReplaysMax;
      return hasRoom ? [this.#handOver(replay, place)] : [];
    }
    return flow.replayFirst(here);
  }

  /** Cancels the replays in flight; their dead letters stay. Idempotent. */
  close(): Promise<void> {
    this.#closing.abort();
    return this.#sidecars.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #handOver(
    replay: Replay,
    { sidecarId, url, stageId }: {
      readonly sidecarId: string;
      readonly url: string;
      readonly stageId: string;
    },
  ): Promise<ReplayOutcome> {
    const { nodeId } = this.#parts;
    const request = requestOf(replay, stageId, `router ${nodeId}`);
    this.#inFlight++;
    try {
      const answer = receiveResponse.decode(
        await this.#sidecars.call(url, receive, request, {
          signal: this.#closing.signal,
          timeoutMs: relayTimeoutMs,
        }),
      );
      const [ack] = answer.recordAcks;
      if (!answer.success && ack?.status !== AckStatus.Success) {
        const reason = answer.error || ack?.error || "it gave no reason";
        throw refusal(
          Code.Unavailable,
          `sidecar ${quote(sidecarId)} refused it: ${reason}`,
        );
      }
      return await this.#keep(replay, answer.deadLetters);
    } finally {
      // Each replay has its own connection, as replays are rare.
      if (--this.#inFlight === 0) this.#sidecars.keepOnly(new Set());
    }
  }

  /** Stores the dead letters that the replay produced, in place of the original. */
  async #keep(
    { letterId, pipelineId, lineage, record, sourceRecord }: Replay,
    left: readonly DeadLetter[],
  ): Promise<ReplayOutcome> {
    const [first, ...others] = left;
    if (first === undefined) return { kind: "settled" };
    const { state, letters } = this.#parts;
    const { recordsMax, ageMsMax } = letterBoundsOf(state, pipelineId);
    // All parts stay here, also if the pipeline has a sink for dead letters.
    const bounds = { sinkService: "", recordsMax, ageMsMax };
    const source = lineage === sourceLineage ? record : sourceRecord;
    const replacement = {
      // The first one takes the place of the original, so it must not lose the source's record.
      ...first.lineage !== sourceLineage && source && { sourceRecord: source },
      ...letterOf(first),
      replayOf: letterId,
    };
    const kept = [replacement, ...others.map(letterOf)];
    for (let count = 0; count < kept.length;) {
      count += await letters.put(kept.slice(count), bounds);
    }
    const { errorCode: code, errorMessage: message } = first;
    return { kind: "failed", failure: { code, message } };
  }
}

/** Finds the place of a replay. `here` is another one, whose place is this router. */
function placed(
  state: PlacedState,
  wanted: Replay,
  here: Replay | undefined,
): { readonly replay: Replay; readonly place: ReplayPlace } {
  const { pipelineId, stageId, lineage } = wanted;
  // The flow refuses a record whose pipeline is gone.
  const isFromSource = stageId === undefined && state.pipelines.get(pipelineId);
  if (isFromSource && !isUntransformed(state, pipelineId, lineage)) {
    const reason =
      "it has the output of a transform but not the source's record, so a replay from the " +
      "source would transform it twice; replay it at its stage, without --from-source";
    return { replay: wanted, place: { kind: "nowhere", reason } };
  }
  const isHere = here?.pipelineId === pipelineId && here.stageId === stageId;
  return {
    replay: isFromSource ? { ...wanted, lineage: sourceLineage } : wanted,
    place: isHere
      ? { kind: "router" }
      : replayPlace(state, pipelineId, stageId),
  };
}

/** The bytes of the record are copied, so fields that this version does not know are kept. */
function requestOf(
  { pipelineId, record, lineage, attempts, firstFailureMs, isUnrouted }: Replay,
  stageId: string,
  sourceSidecarId: string,
): Uint8Array {
  const firstFailure = timestampOf(firstFailureMs);
  const head = receiveRequest.encode({
    pipelineId,
    stageId,
    sourceSidecarId,
    lineages: lineage === 0 ? [] : [lineage],
    replayed: { attempts, firstFailure, unrouted: isUnrouted },
  });
  const batch = new WireWriter(record.length + 16).uint32(batchTag).fork()
    .uint32(recordsTag).bytes(record).ldelim().finish();
  const request = new Uint8Array(head.length + batch.length);
  request.set(head);
  request.set(batch, head.length);
  return request;
}

/** Field numbers of ReceiveRecordsRequest.batch and RecordBatch.records. */
const batchTag = 4 << 3 | 2;
const recordsTag = 2 << 3 | 2;

function refusal(code: Code, reason: string): ConveyorError {
  return new ConveyorError(code, `Cannot replay dead letter: ${reason}`);
}
