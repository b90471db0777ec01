/** A target that keeps all that it has applied, and a router's link to it. The link can deliver a write late. */
import { Code, ConveyorError, UnansweredError } from "../../lib/base/errors.ts";
import { BatchView } from "../../lib/core/records/batch_view.ts";
import type { CallLimits, SinkPort } from "../../lib/core/flow/ports.ts";
import { WriteStatus } from "../../proto/messages/sink.ts";
import { type Process, tickMs, type World } from "./world.ts";

export class Target {
  /** The numbers of the records, in the order in which they were applied. */
  readonly applied: number[] = [];
  isDown = false;
  /** The time until it answers. */
  answerMs: number = tickMs;
  /** The leases under which calls began, without repeats in a row. */
  readonly leases: string[] = [];

  get repeats(): number {
    return this.applied.length - new Set(this.applied).size;
  }
}

export class Link implements SinkPort {
  isCut = false;
  /** True if the next request gets a 502, and is held. */
  failsNext = false;
  readonly #world: World;
  readonly #process: Process;
  readonly #target: Target;
  #failHeld: (() => void) | undefined;
  #isHolding = false;
  readonly #held: (() => void)[] = [];

  constructor(world: World, process: Process, target: Target) {
    this.#world = world;
    this.#process = process;
    this.#target = target;
  }

  get hasHeld(): boolean {
    return this.#held.length > 0;
  }

  /** Keeps the next request in the network. */
  holdNext(): void {
    this.#isHolding = true;
  }

  release(): void {
    this.#isHolding = false;
    for (const deliver of this.#held.splice(0)) deliver();
  }

  /** Answers the held request with a 502. */
  failHeld(): void {
    this.#failHeld?.();
  }

  drop(): void {
    this.failsNext = false;
    this.#held.length = 0;
  }

  call(request: Uint8Array, limits: CallLimits): Promise<Uint8Array> {
    const target = this.#target, process = this.#process;
    const { promise, resolve, reject } = Promise.withResolvers<Uint8Array>();
    const fail = (reason: "unsent" | "proxy") =>
      process.after(
        tickMs,
        () => reject(new UnansweredError(reason, Code.Unavailable, reason)),
      );
    if (this.isCut || target.isDown) {
      fail("unsent");
      return promise;
    }
    const { id } = limits.lease ?? {};
    if (id && target.leases.at(-1) !== id) target.leases.push(id);
    const batch = BatchView.ofRequest(request);
    const numbers = Array.from(
      { length: batch.count },
      (_, i) => Number(new TextDecoder().decode(batch.payload(i))),
    );
    const cancel = process.after(
      limits.timeoutMs!,
      () => reject(new ConveyorError(Code.DeadlineExceeded, "timeout")),
    );
    const deliver = (): void => {
      target.applied.push(...numbers);
      cancel();
      const written = Uint8Array.of(0x10, WriteStatus.Success);
      process.after(target.answerMs, () => resolve(written));
    };
    if (this.failsNext) fail("proxy");
    if (this.#isHolding) this.#failHeld = () => fail("proxy");
    if (this.failsNext || this.#isHolding) this.#held.push(deliver);
    else this.#world.after(tickMs, deliver);
    this.failsNext = this.#isHolding = false;
    return promise;
  }
}
