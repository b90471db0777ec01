/** Sums up the number and the bytes of dead letters, for each pipeline and for all. */

interface Used {
  count: number;
  bytes: number;
}

const nothing: Readonly<Used> = { count: 0, bytes: 0 };

export class LetterUsage {
  readonly #all: Used = { ...nothing };
  readonly #pipelines: Map<string, Used> = new Map();
  #changes = 0;

  /** Rises with each change. */
  get changes(): number {
    return this.#changes;
  }

  /** The number of dead letters of each pipeline that has some. */
  counts(): [pipelineId: string, count: number][] {
    return Array.from(this.#pipelines, ([id, { count }]) => [id, count]);
  }

  /** Without an id, of all pipelines. */
  of(pipelineId?: string): Readonly<Used> {
    return pipelineId === undefined
      ? this.#all
      : this.#pipelines.get(pipelineId) ?? nothing;
  }

  add(pipelineId: string, bytes: number): void {
    this.#change(pipelineId, 1, bytes);
  }

  remove(pipelineId: string, bytes: number): void {
    this.#change(pipelineId, -1, -bytes);
  }

  #change(pipelineId: string, count: number, bytes: number): void {
    const own = this.#pipelines.get(pipelineId) ?? { ...nothing };
    this.#changes++;
    for (const used of [own, this.#all]) {
      used.count += count;
      used.bytes += bytes;
    }
    if (own.count > 0) this.#pipelines.set(pipelineId, own);
    else this.#pipelines.delete(pipelineId);
  }
}
