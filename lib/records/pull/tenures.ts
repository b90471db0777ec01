/** The latest tenure of each share that this router pulls, or has not released yet. */
import type { Lease } from "../../metadata/consensus/node_lease.ts";
import { nodeLeaveMs } from "../../metadata/limits.ts";
import { tenuresLookMs } from "../limits.ts";
import type { Share } from "./stored_share.ts";
import { Tenure, type TenureParts } from "./tenure.ts";

export class Tenures {
  readonly #parts: TenureParts;
  readonly #tenures: Map<string, Tenure> = new Map();
  readonly #stopping = new AbortController();
  readonly #stopped = new AbortController();
  #cancelLook: (() => void) | undefined;

  constructor(parts: Omit<TenureParts, "stopping" | "stopped">) {
    this.#parts = {
      ...parts,
      stopping: this.#stopping.signal,
      stopped: this.#stopped.signal,
    };
  }

  /** The running tenure of a share, or a new one. The caller must add a pull to it at once. */
  of(share: Share, lease: Lease): Tenure {
    const key = `${share.partition} ${share.sourceId}`;
    const earlier = this.#tenures.get(key);
    if (earlier?.isOver === false) return earlier;
    const tenure = new Tenure(share, lease, this.#parts, earlier);
    this.#tenures.set(key, tenure);
    void tenure.ended.then(() => {
      if (this.#tenures.get(key) === tenure) this.#tenures.delete(key);
    });
    this.#lookLater();
    return tenure;
  }

  look(): void {
    for (const tenure of this.#tenures.values()) tenure.look();
  }

  /** Closes all fences, and releases the shares if the cluster answers in time. Idempotent. */
  async close(): Promise<void> {
    this.#cancelLook?.();
    this.#stopping.abort();
    this.look();
    const { scheduler } = this.#parts;
    const cancel = scheduler.after(nodeLeaveMs, () => this.#stopped.abort());
    await Promise.all(this.#tenures.values().map(({ ended }) => ended));
    cancel();
  }

  #lookLater(): void {
    this.#cancelLook ??= this.#parts.scheduler.after(tenuresLookMs, () => {
      this.#cancelLook = undefined;
      this.look();
      if (this.#tenures.size > 0) this.#lookLater();
    });
  }
}
