/**
 * If a quota is used up, a broker answers with a time, and reads no more from that connection until the
 * time has passed. A client that sends anyway gets timeouts, and a new connection only adds to its debt.
 */
import { systemClock } from "../../base/clock.ts";
import { Code, ConveyorError } from "../../base/errors.ts";
import type { Log } from "../../base/log.ts";
import { pause } from "../../base/pause.ts";
import type { Writer } from "../shared/contract/contract.ts";

/** The longest wait that a broker can ask for because of a quota. Then the next request starts. */
const kafkaThrottleMsMax = 600_000;
/** Such a wait from which a stage logs one warning. */
const kafkaThrottleWarningMs = 1_000;

/** The longest wait that a broker has asked of any connection of a stage. */
export class Throttle {
  readonly #log: Log;
  #endMs = 0;
  #hasWarned = false;

  constructor(log: Log) {
    this.#log = log;
  }

  note(broker: string, waitMs: number): void {
    this.#endMs = Math.max(this.#endMs, systemClock.monotonicMs() + waitMs);
    if (this.#hasWarned || waitMs < kafkaThrottleWarningMs) return;
    this.#hasWarned = true;
    this.#log.warn(
      "Kafka throttles the stage: a quota is used up. Raise it with kafka-configs.sh",
      { broker, waitMs },
    );
  }

  /** Lets each batch wait first. If that would take most of its time, the stage sends it again later. */
  around(write: Writer["write"]): Writer["write"] {
    return async (batch, call) => {
      const leftMs = Math.ceil(this.#endMs - systemClock.monotonicMs());
      if (leftMs <= 0) return await write(batch, call);
      if (leftMs > call.timeoutMs / 2) {
        throw new ConveyorError(
          Code.Unavailable,
          `Kafka throttles the sink for another ${
            Math.ceil(leftMs / 1_000)
          } s, because a quota is used up. Raise it with kafka-configs.sh`,
        );
      }
      await pause(leftMs, call.signal);
      call.signal.throwIfAborted();
      return await write(batch, {
        ...call,
        timeoutMs: call.timeoutMs - leftMs,
      });
    };
  }
}

/** The wait that an answer asks for. */
export function throttleMsOf(answer: { throttleTimeMs?: number }): number {
  return Math.min(answer.throttleTimeMs ?? 0, kafkaThrottleMsMax);
}
