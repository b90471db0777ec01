/**
 * What a mirror has written, as the cluster remembers it. The target cannot tell that it was restored
 * from a backup, but its position is then lower than the one here.
 */
import { inTime, pause } from "../../../../base/pause.ts";
import type { SinkMemory } from "../../../contract.ts";
import { mirrorGapWaitMs, mirrorRememberMs } from "../../../limits.ts";

/** The stored form. Later versions must read it. */
interface Written {
  readonly origin: string;
  /** The positions of the last write, and of the start of the last copy. */
  position: string;
  since: string;
}

export class History {
  readonly #memory: SinkMemory | undefined;
  readonly #closing = new AbortController();
  #written: Written = { origin: "", position: "", since: "" };
  #saved = "";
  #saving: Promise<void> | undefined;

  constructor(memory: SinkMemory | undefined) {
    this.#memory = memory;
  }

  /** The last position that any router is known to have written. */
  async load(origin: string): Promise<string> {
    const text = await this.#memory?.load();
    if (this.#written.origin !== origin) {
      this.#written = { origin, position: "", since: "" };
    }
    // The stage may have been a source with a cursor of its own.
    if (text?.startsWith(`{"origin":${JSON.stringify(origin)},"position":`)) {
      const { position, since }: Written = JSON.parse(text);
      this.#raise("position", position);
      this.#raise("since", since);
    }
    return this.#written.position;
  }

  /** Stores a committed position soon, so that no write waits for the cluster. */
  wrote(position: string): void {
    if (this.#raise("position", position)) this.#saving ??= this.#keepSaving();
  }

  beganCopy(position: string): Promise<void> {
    this.#raise("since", position);
    return this.#save();
  }

  /**
   * Reports that the target lacks rows. True if an operator has accepted that, which asks for a new copy
   * of all tables. The acceptance holds for each table until a copy begins, so a later loss is a new gap.
   */
  async mayPass(what: string): Promise<boolean> {
    const memory = this.#memory;
    if (!memory) return false;
    await this.load(this.#written.origin);
    const { origin, since } = this.#written, waiting = new AbortController();
    await memory.keepGap({ kind: "gap", id: `${origin}/${since}`, what });
    const passing = memory.passGaps(waiting.signal).then(() => true);
    return await inTime(mirrorGapWaitMs, passing)
      .finally(() => waiting.abort()) ?? false;
  }

  async close(): Promise<void> {
    this.#closing.abort();
    await this.#saving;
  }

  #raise(field: "position" | "since", value: string): boolean {
    if (value <= this.#written[field]) return false;
    this.#written[field] = value;
    return true;
  }

  async #keepSaving(): Promise<void> {
    const { signal } = this.#closing;
    do {
      await pause(mirrorRememberMs, signal);
      await this.#save().catch(() => {});
    } while (!signal.aborted && this.#saved !== JSON.stringify(this.#written));
    this.#saving = undefined;
  }

  async #save(): Promise<void> {
    const text = JSON.stringify(this.#written);
    await this.#memory?.save(text);
    this.#saved = text;
  }
}
