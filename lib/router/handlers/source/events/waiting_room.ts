/** Bounds the memory of Push calls that wait outside the flow. A stuck source leaves half of the room to the others, and each has a floor. */
import { floorShare } from "../../../../base/memory_bounds.ts";
import { memoryBounds } from "../../../../base/memory_limit.ts";
import { tooManyWait } from "../../../../core/flow/failure.ts";
import { pushCallBytes, waitingPushBytesMax } from "../../../limits.ts";

export class WaitingRoom {
  readonly #bytesMax = Math.min(
    waitingPushBytesMax,
    memoryBounds().waitingBytes,
  );
  readonly #bySource: Map<string, number> = new Map();
  #bytes = 0;

  /** Counts a call until the returned function is called. Throws Unavailable if too many wait. */
  enter(sourceId: string, messageBytes: number): () => void {
    const own = this.#bySource.get(sourceId) ?? 0;
    const bytes = messageBytes + pushCallBytes;
    const free = this.#bytesMax - this.#bytes;
    const floor = (free + this.#bytesMax) * floorShare;
    if (own >= free && own + bytes > floor) throw tooManyWait();
    this.#add(sourceId, bytes);
    return () => this.#add(sourceId, -bytes);
  }

  #add(sourceId: string, bytes: number): void {
    const own = (this.#bySource.get(sourceId) ?? 0) + bytes;
    if (own === 0) this.#bySource.delete(sourceId);
    else this.#bySource.set(sourceId, own);
    this.#bytes += bytes;
  }
}
