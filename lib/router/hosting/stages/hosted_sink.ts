/** A hosted connector as the sink or the lookup of a stage. */
import { WriteStatus } from "../../../../proto/messages/sink.ts";
import { freeSpare, keepBuffer, keepSpare } from "../../../base/byte_pool.ts";
import { systemClock } from "../../../base/clock.ts";
import {
  asConveyorError,
  Code,
  ConveyorError,
  UnansweredError,
} from "../../../base/errors.ts";
import { spareKeptMs } from "../../../base/limits.ts";
import { onBeat } from "../../../base/scheduler.ts";
import { hasBlocks } from "../../../core/records/blocks/block_wire.ts";
import type { Draft } from "../../../connectors/shared/contract/contract.ts";
import type { CallLimits } from "../../../core/flow/ports.ts";
import { attemptTimeoutMs, writeTimeoutShare } from "../../../core/limits.ts";
import { HostedConnector } from "./hosted_connector.ts";
import type { ConnectorHost, ConnectorStage } from "./remote_driver.ts";

/** These errors say nothing about the records, so the stage waits and makes no dead letter. */
const outages: ReadonlySet<Code> = new Set([
  Code.FailedPrecondition,
  Code.PermissionDenied,
  Code.Unauthenticated,
  Code.Unavailable,
]);

/** A serialized WriteBatchResponse for a whole batch. */
const written = Uint8Array.of(0x10, WriteStatus.Success);

const unlimited = { timeoutMs: undefined };

export class HostedSink {
  readonly #connector: HostedConnector;
  readonly #isLookup: boolean;
  readonly #noteWrite: () => void;
  #requests = 0;
  #cancelFree: (() => void) | undefined;

  constructor(stage: ConnectorStage, host: ConnectorHost) {
    this.#connector = new HostedConnector(stage, host);
    this.#isLookup = stage.role === "lookup";
    this.#noteWrite = () => host.written?.note(stage);
  }

  async call(bytes: Uint8Array, limits: CallLimits): Promise<Uint8Array> {
    const startMs = systemClock.monotonicMs();
    try {
      const request = {
        id: ++this.#requests,
        bytes,
        timeoutMs: limits.timeoutMs ?? attemptTimeoutMs,
        leaseId: limits.lease?.id,
        hasReplacesBy: limits.hasReplacesBy ?? false,
        isJsonLines: limits.isJsonLines ?? false,
      };
      if (this.#isLookup) {
        return await this.#connector.call("lookUp", request, limits);
      }
      const {
        timeoutMs,
        signal,
        lostAnswer = () => {},
        progressed = () => {},
      } = limits;
      const answer = await this.#connector.call("write", request, {
        timeoutMs,
        signal,
        write: { id: request.id, lostAnswer, progressed },
      });
      if (answer.bytes) this.#reuse(answer.bytes);
      if (!answer.isAllFailed && limits.records) this.#noteWrite();
      return answer.response ?? written;
    } catch (thrown) {
      const { code, message, retryDelayMs } = asConveyorError(thrown);
      // The stage halves a batch that timed out. For a single record, only a real timeout is an ordinary failure.
      if (code === Code.DeadlineExceeded && limits.records === 1) {
        if (hasTimedOut(limits, startMs)) throw thrown;
        throw new ConveyorError(Code.Unavailable, message);
      }
      if (!outages.has(code)) throw thrown;
      throw new UnansweredError("refused", code, message, {
        retryDelayMs,
        cause: thrown,
      });
    }
  }

  /** If it fails, the first write opens the sink and reports the error. */
  open(): void {
    this.#connector.call("open", undefined, unlimited).catch(() => {});
  }

  finish(waitMs: number): Promise<void> {
    this.#freeSpare();
    return this.#connector.call("finish", waitMs, unlimited);
  }

  draft(written: number): Promise<Draft> {
    return this.#connector.call("draft", written, unlimited);
  }

  swap(drafts: readonly Draft[]): Promise<boolean> {
    return this.#connector.call("swap", drafts, unlimited);
  }

  close(): Promise<void> {
    this.#freeSpare();
    return this.#connector.close();
  }

  #reuse(request: Uint8Array): void {
    const buffer = request.buffer as ArrayBuffer;
    if (!hasBlocks(request)) return keepBuffer(buffer);
    keepSpare(buffer);
    this.#cancelFree?.();
    this.#cancelFree = onBeat().after(spareKeptMs, freeSpare);
  }

  #freeSpare(): void {
    this.#cancelFree?.();
    freeSpare();
  }
}

/** An earlier DeadlineExceeded is the answer of a gateway, or the end of an attempt to connect. */
function hasTimedOut(
  { timeoutMs = attemptTimeoutMs }: CallLimits,
  startMs: number,
): boolean {
  return systemClock.monotonicMs() - startMs >= writeTimeoutShare * timeoutMs;
}
