/**
 * The types of a pipeline's records, for the driver of one stage. Each router stores its own entry for a
 * stage, so no update is lost, and a reader joins the entries. A type only grows.
 */
import type { Log } from "../../base/log.ts";
import { basicType } from "../../table/basic_type.ts";
import {
  type DataType,
  isSameType,
  unknownType,
} from "../../table/data_type.ts";
import { joined } from "../../table/widening.ts";
import type { PipelineTypes, StageMemory } from "../contract.ts";
import { sourceTypeBytesMax } from "./limits.ts";

export interface StoredType {
  readonly stageId: string;
  /** The place that a sink writes to. A source has none. */
  readonly target?: string | undefined;
  readonly type: DataType;
}

/**
 * The name of the types in a stage's memory. A save replaces the entry of this stage and this router. A load
 * returns the entries of the whole pipeline, in the same order on all routers.
 */
export const typesName = "types";

export class StageTypes implements PipelineTypes {
  readonly #stageId: string;
  readonly #log: Log;
  readonly #memory: StageMemory;
  /** What the cluster certainly has of this source. */
  #announced = unknownType;
  #hasWarned = false;
  /** The partitions of a source, and the lanes of a sink, share one entry. So their changes take turns. */
  #turn: Promise<unknown> = Promise.resolve();

  constructor(stageId: string, log: Log, memory: StageMemory) {
    this.#stageId = stageId;
    this.#log = log;
    this.#memory = memory;
  }

  announce(given: DataType): Promise<void> {
    const type = basicType(given);
    return this.#inTurn(async () => {
      if (isSameType(joined(this.#announced, type), this.#announced)) return;
      const stored = this.#own(await this.#entries())
        .reduce((all, each) => joined(all, each), unknownType);
      this.#announced = stored;
      const grown = joined(stored, type);
      if (isSameType(grown, stored)) return;
      if (JSON.stringify(grown).length > sourceTypeBytesMax) {
        return this.#warnOfSize();
      }
      await this.#save({ type: grown });
      this.#announced = grown;
    });
  }

  async load(
    target?: string,
  ): Promise<{ atSource: DataType; earlier: DataType }> {
    const entries = await this.#entries();
    return {
      atSource: entries.filter((each) => each.target === undefined)
        .reduce((all, { type }) => joined(all, type), unknownType),
      // Routers that meet a new field at the same moment can disagree. The first entry then counts.
      earlier: this.#own(entries, target)
        .reduce(
          (all, each) => joined(all, each, (first) => first),
          unknownType,
        ),
    };
  }

  keep(target: string, type: DataType): Promise<boolean> {
    return this.#inTurn(async () => {
      const { earlier } = await this.load(target);
      const grown = joinedOrNone(earlier, type);
      if (!grown || isSameType(grown, earlier)) return grown !== undefined;
      await this.#save({ target, type: grown });
      const after = await this.load(target);
      return joinedOrNone(after.earlier, type) !== undefined;
    });
  }

  async #entries(): Promise<readonly StoredType[]> {
    return JSON.parse(await this.#memory.load(typesName) ?? "[]");
  }

  #save(entry: Omit<StoredType, "stageId">): Promise<void> {
    return this.#memory.save(typesName, JSON.stringify(entry));
  }

  #own(entries: readonly StoredType[], target?: string): readonly DataType[] {
    return entries.filter((each) =>
      each.stageId === this.#stageId && each.target === target
    ).map(({ type }) => type);
  }

  #inTurn<T>(work: () => Promise<T>): Promise<T> {
    const result = this.#turn.then(work);
    this.#turn = result.catch(() => {});
    return result;
  }

  #warnOfSize(): void {
    if (this.#hasWarned) return;
    this.#hasWarned = true;
    this.#log.warn(
      "Schemas of the source are too large for the cluster, so a Parquet sink infers the types of further fields",
      { bytesMax: sourceTypeBytesMax },
    );
  }
}

function joinedOrNone(a: DataType, b: DataType): DataType | undefined {
  let agree = true;
  const both = joined(a, b, (first) => {
    agree = false;
    return first;
  });
  return agree ? both : undefined;
}
