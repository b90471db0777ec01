/**
 * Finds pipelines by names that a higher layer works out, such as the targets of their sinks. A version is read
 * at the first question after it was stored. So no command runs the code of that layer.
 */
import type { Pipeline } from "../../../../proto/messages/state.ts";
import { NameIndex } from "./name_index.ts";

export type PipelineNames = (pipeline: Readonly<Pipeline>) => readonly string[];

interface Entry {
  readonly pipeline: Readonly<Pipeline>;
  readonly names: readonly string[];
}

export class PipelineIndex {
  readonly #namesOf: PipelineNames;
  readonly #unread: Map<string, Readonly<Pipeline>> = new Map();
  readonly #entries: Map<string, Entry> = new Map();
  readonly #ids: NameIndex = new NameIndex();
  readonly #counts: Map<string, number> = new Map();

  constructor(namesOf: PipelineNames) {
    this.#namesOf = namesOf;
  }

  /** The pipelines that have any of these names, in order of their id. */
  find(names: readonly string[]): Readonly<Pipeline>[] {
    if (names.length > 0) this.#read();
    const ids = new Set(names.flatMap((name) => this.#ids.ids(name)));
    return [...ids].sort().map((id) => this.#entries.get(id)!.pipeline);
  }

  /** How often all pipelines have this name. One pipeline can have it several times. */
  count(name: string): number {
    this.#read();
    return this.#counts.get(name) ?? 0;
  }

  set(pipeline: Readonly<Pipeline>): void {
    this.delete(pipeline.pipelineId);
    this.#unread.set(pipeline.pipelineId, pipeline);
  }

  delete(pipelineId: string): void {
    for (const name of this.#entries.get(pipelineId)?.names ?? []) {
      this.#ids.remove(name, pipelineId);
      this.#addToCount(name, -1);
    }
    this.#entries.delete(pipelineId);
    this.#unread.delete(pipelineId);
  }

  #read(): void {
    for (const [pipelineId, pipeline] of this.#unread) {
      const names = this.#namesOf(pipeline);
      for (const name of names) {
        this.#ids.add(name, pipelineId);
        this.#addToCount(name, 1);
      }
      if (names.length > 0) this.#entries.set(pipelineId, { pipeline, names });
      this.#unread.delete(pipelineId);
    }
  }

  #addToCount(name: string, amount: number): void {
    const count = (this.#counts.get(name) ?? 0) + amount;
    if (count > 0) this.#counts.set(name, count);
    else this.#counts.delete(name);
  }
}
