/**
 * Makes a source pause after refused records. Otherwise it could send them again at once and keep the router busy.
 * Pauses grow until records are accepted. Batches that arrive during the pause are still answered at once. If they
 * waited, they could be accepted before the refused records.
 */
import type { BackpressureLevel } from "../../../../proto/messages/source.ts";
import type { FlowPorts } from "../flow_context.ts";
import type { SourceListener } from "./source_listener.ts";

/** First pause of a source after refused records. It doubles with each further refusal. */
const refusedPauseMs = 50;
const refusedPauseMsMax = 2_000;
/**
 * Batches that may arrive during such a pause, as they were already sent. With more, the source is
 * not read until the pause ends.
 */
const refusedBatchesMax = 40;

export class RefusalPause {
  readonly #session: { update(): void };
  readonly #listener: SourceListener;
  readonly #ports: FlowPorts;
  /** Number of consecutive batches with refused records. */
  #refusals = 0;
  #cancelPause: (() => void) | undefined;
  /** Number of refused batches since the source was told to pause. */
  #refusedInPause = 0;

  constructor(
    session: { update(): void },
    listener: SourceListener,
    ports: FlowPorts,
  ) {
    this.#session = session;
    this.#listener = listener;
    this.#ports = ports;
  }

  get isOn(): boolean {
    return this.#cancelPause !== undefined;
  }

  /** True if the source continues to send during a pause. */
  get isIgnored(): boolean {
    return this.#refusedInPause >= refusedBatchesMax;
  }

  /** Notes a batch with refused records, and begins a pause unless one is on. The session is updated at its end. */
  refused(level: BackpressureLevel): void {
    this.#refusedInPause++;
    if (this.#cancelPause) return;
    const ms = Math.min(
      refusedPauseMs * 2 ** this.#refusals++,
      refusedPauseMsMax,
    );
    this.#listener.pressed(level, true, ms);
    this.#cancelPause = this.#ports.scheduler.after(ms, () => {
      this.#cancelPause = undefined;
      this.#refusedInPause = 0;
      this.#session.update();
    });
  }

  /** Notes acks without a refusal. The next pause is short again. */
  accepted(): void {
    this.#refusals = 0;
  }

  close(): void {
    this.#cancelPause?.();
  }
}
