/**
 * Tells the user of writes with an unknown outcome that no watch can repair. Pushed records have no watch, because a
 * newer record of their key can pass through another router. Neither have those of `once`, which does not wait.
 */
import { log } from "../../base/log.ts";
import { openWritesMs } from "../limits.ts";
import type { FlowPorts } from "./flow_context.ts";
import type { StageScope } from "./stages/stage_scope.ts";
import { type Held, keyReader, writerOf } from "./stages/target_keys.ts";

interface Writing {
  /** `PIPELINE/STAGE` */
  readonly name: string;
  calls: number;
  wasUsed: boolean;
}

export class UnwatchedWrites {
  readonly #ports: FlowPorts;
  /** By the counters of each stage, which all of its versions share. */
  readonly #lost: WeakMap<object, number> = new WeakMap();
  readonly #writing: Map<object, Writing> = new Map();
  #cancelLook: (() => void) | undefined;
  #isClosed = false;

  constructor(ports: FlowPorts) {
    this.#ports = ports;
  }

  /** Notes a call for the case of a crash. Its first record stands for all. Returns the function that ends it. */
  began(stage: StageScope, held: Iterable<Held>): (() => void) | undefined {
    if (!this.#ports.noteOpenWrites) return undefined;
    const writing = this.#writing.get(stage.counters) ?? this.#add(stage, held);
    if (writing === undefined) return undefined;
    writing.calls++;
    writing.wasUsed = true;
    return () => void writing.calls--;
  }

  /** Warns of the first such call of a stage, and again whenever their number has grown tenfold. */
  lost(stage: StageScope, held: Iterable<Held>): void {
    const writer = writerOf(stage), { tracker } = stage.run.context;
    if (writer === undefined || writer.effect() === "reads") return;
    const keyOf = keyReader(writer), needsKey = writer.effect() === "replaces";
    let isUnwatched = false, lacksKey = false;
    for (const [{ view, slots }, i] of held) {
      if (keyOf(view, i) === undefined) lacksKey = needsKey;
      else isUnwatched ||= !tracker.senderOf(slots[i]!).fence;
    }
    if (!isUnwatched && !lacksKey) return;
    const writes = (this.#lost.get(stage.counters) ?? 0) + 1;
    this.#lost.set(stage.counters, writes);
    if (!Number.isInteger(Math.log10(writes))) return;
    (this.#ports.warn ?? log.warn)(
      "Write got no answer: its target can still apply it, after newer records" +
        (lacksKey ? `. Its record has no key: ${setReplacesBy}` : ""),
      { pipeline: writer.pipelineId, stage: writer.stageId, writes },
    );
  }

  /** The note stays for the calls that are still open. */
  close(): void {
    this.#isClosed = true;
    this.#cancelLook?.();
    this.#look();
  }

  #add(stage: StageScope, [first]: Iterable<Held>): Writing | undefined {
    if (first === undefined || this.#isClosed) return undefined;
    const [{ view, slots }, i] = first;
    if (stage.run.context.tracker.senderOf(slots[i]!).fence) return undefined;
    const writer = writerOf(stage);
    if (!writer || writer.effect() === "reads") return undefined;
    if (keyReader(writer)(view, i) === undefined) return undefined;
    const writing = { name: writer.name, calls: 0, wasUsed: true };
    this.#writing.set(stage.counters, writing);
    this.#note();
    this.#cancelLook ??= this.#lookLater();
    return writing;
  }

  /** A stage stays in the note between its calls, so that a call costs no write to the disk. */
  #look(): void {
    const { size } = this.#writing;
    for (const [stage, writing] of this.#writing) {
      const stays = writing.calls > 0 || writing.wasUsed && !this.#isClosed;
      if (!stays) this.#writing.delete(stage);
      writing.wasUsed = false;
    }
    if (this.#writing.size < size) this.#note();
    const isOver = this.#isClosed || this.#writing.size === 0;
    this.#cancelLook = isOver ? undefined : this.#lookLater();
  }

  #lookLater(): () => void {
    return this.#ports.scheduler.after(openWritesMs, () => this.#look());
  }

  #note(): void {
    const names = Array.from(this.#writing.values(), ({ name }) => name);
    this.#ports.noteOpenWrites!(names);
  }
}

const setReplacesBy =
  'set "replaces_by" of the stage to the parts that identify it at the target, such as json.id, or to nothing';
