/**
 * The pulls of one router. A pull lasts until its records in flight are settled, however long that takes. Otherwise
 * their acks would reach no cursor, and the next pull would repeat them.
 *
 *   500 orders wait for a mailer   the pull is wanted
 *   the pipeline is paused         the pull takes no further batch, and its read stays open
 *   then either it is resumed      the same read goes on with order 501
 *   or the mailer takes them all   the pull stores its cursor, and ends
 */
import type { Scheduler } from "../../base/scheduler.ts";
import type { SourcePull } from "./source_pull.ts";

/** Time for the records of an ended pull to settle, if it has no cursor to move. Later they are not acknowledged. */
const pullLeaveMs = 10_000;

/** The functions that start pulls, by the keys of these pulls. If the key of an assignment changes, a new pull starts. */
export type WantedPulls = ReadonlyMap<string, () => SourcePull>;

export class RunningPulls<Group> {
  readonly #scheduler: Scheduler;
  readonly #changed: () => void;
  /** By key. */
  readonly #pulls: Map<string, SourcePull> = new Map();
  /** The wanted keys of each group. */
  readonly #keys: Map<Group, readonly string[]> = new Map();
  /** The keys of the pulls that stay only for their records in flight. */
  readonly #paused: Set<string> = new Set();
  readonly #ending: Set<SourcePull> = new Set();

  /** `changed` asks for an `update`. */
  constructor(scheduler: Scheduler, changed: () => void) {
    this.#scheduler = scheduler;
    this.#changed = changed;
  }

  get isEmpty(): boolean {
    return this.#pulls.size + this.#ending.size === 0;
  }

  /** The pulls that are wanted or paused. */
  get present(): readonly SourcePull[] {
    return [...this.#pulls.values()];
  }

  /** The pulls that read no more, and finish their records. */
  get ending(): readonly SourcePull[] {
    return [...this.#ending];
  }

  of(group: Group): readonly SourcePull[] {
    const keys = this.#keys.get(group) ?? [];
    return keys.flatMap((key) => this.#pulls.get(key) ?? []);
  }

  /** Starts and ends the pulls of these groups. The other groups keep theirs. */
  update(groups: ReadonlyMap<Group, WantedPulls>): void {
    // A new pull waits for the ending ones of its assignment, so all ends come first.
    for (const [group, wanted] of groups) this.#keepOnly(group, wanted);
    for (const key of this.#paused) {
      if (!this.#pulls.get(key)!.isPaused) this.#replace(key);
    }
    for (const [key, begin] of groups.values().flatMap((wanted) => wanted)) {
      if (!this.#pulls.has(key)) this.#pulls.set(key, begin());
    }
  }

  endOf(sourceId: string): void {
    for (const [key, { target }] of this.#pulls) {
      if (target.sourceId === sourceId) this.#end(key);
    }
  }

  /** Limits the time of the source's ending pulls. */
  closeSoon(sourceId: string): void {
    for (const pull of this.#ending) {
      if (pull.target.sourceId === sourceId) this.#closeSoon(pull);
    }
  }

  /** Ends each pull that has a position, without a further ack. Returns the ids of their sources. */
  closeReads(): ReadonlySet<string> {
    for (const [key, pull] of this.#pulls) {
      if (!isPort(pull)) this.#end(key);
    }
    const reads = this.ending.filter((pull) => !isPort(pull));
    for (const pull of reads) void pull.close();
    return new Set(reads.map(({ target }) => target.sourceId));
  }

  /** Resolves when all pulls have ended. */
  async endAll(): Promise<void> {
    for (const key of this.#pulls.keys()) this.#end(key);
    await Promise.all(this.ending.map(({ ended }) => ended));
  }

  #keepOnly(group: Group, wanted: WantedPulls): void {
    const keys = new Set([...this.#keys.get(group) ?? [], ...wanted.keys()]);
    for (const key of keys) {
      const pull = this.#pulls.get(key);
      if (pull === undefined) continue;
      pull.target.ownership?.wake?.();
      if (pull.isEnding) this.#end(key);
      else if (wanted.has(key)) {
        this.#paused.delete(key);
        pull.setWanted(true);
      } else if (pull.isPaused && !isPort(pull)) this.#pause(key, pull);
      else this.#replace(key);
    }
    if (wanted.size > 0) this.#keys.set(group, [...wanted.keys()]);
    else this.#keys.delete(group);
  }

  #pause(key: string, pull: SourcePull): void {
    this.#paused.add(key);
    pull.setWanted(false);
    void pull.ended.then(this.#changed);
  }

  /** A port and a service that has left have no cursor that late acks could move. */
  #replace(key: string): void {
    const pull = this.#pulls.get(key)!;
    this.#end(key);
    if (isPort(pull) || !pull.target.local) this.#closeSoon(pull);
  }

  #end(key: string): void {
    const pull = this.#pulls.get(key)!;
    this.#pulls.delete(key);
    this.#paused.delete(key);
    this.#ending.add(pull);
    void pull.drain().then(() => this.#ending.delete(pull));
  }

  #closeSoon(pull: SourcePull): void {
    const cancel = this.#scheduler.after(pullLeaveMs, () => void pull.close());
    void pull.ended.then(cancel);
  }
}

/** A port has senders in place of a cursor, and the next source may need its address. */
function isPort({ target }: SourcePull): boolean {
  return target.local?.source.partitions === "local";
}
