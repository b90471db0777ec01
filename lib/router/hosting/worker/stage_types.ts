/**
 * The types of a pipeline's records, for the driver of one stage. Each router stores its own entry for a
 * stage, so no update is lost, and a reader joins the entries. A type only grows.
 */
import type { Log } from "../../../base/log.ts";
import {
  basicType,
  refined,
} from "../../../connectors/shared/column_types/basic_type.ts";
import {
  type DataType,
  isSameType,
  unknownType,
} from "../../../connectors/shared/column_types/data_type.ts";
import { joined } from "../../../connectors/shared/column_types/widening.ts";
import type {
  PipelineTypes,
  StageMemory,
} from "../../../connectors/shared/contract/contract.ts";

/** Bytes of the JSON that describes the records of a source. Sinks do not learn of further fields. */
const sourceTypeBytesMax = 256 * 1024;

export interface StoredType {
  readonly stageId: string;
  /** The place that a Parquet sink writes to. Only the stored entry of such a sink has it. */
  readonly target?: string | undefined;
  /** Has only basic types. */
  readonly type: DataType;
  /** What a source has announced. A stored entry can lack it. */
  readonly exact?: DataType | undefined;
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
  /** The partitions of a source share one entry. So their changes take turns. */
  #turn: Promise<unknown> = Promise.resolve();

  constructor(stageId: string, log: Log, memory: StageMemory) {
    this.#stageId = stageId;
    this.#log = log;
    this.#memory = memory;
  }

  announce(given: DataType): Promise<void> {
    return this.#inTurn(async () => {
      const announced = joined(this.#announced, given);
      if (isSameType(announced, this.#announced)) return;
      const own = this.#own(await this.#entries());
      const stored = joinedEntries(own);
      const type = joined(stored.type, basicType(given));
      const exact = joined(stored.exact, given);
      const size = JSON.stringify(type).length;
      if (size > sourceTypeBytesMax) return this.#warnOfSize();
      const hasRoom = size + JSON.stringify(exact).length <= sourceTypeBytesMax;
      if (
        !isSameType(type, stored.type) ||
        hasRoom && !isSameType(exact, stored.exact)
      ) await this.#save({ type, exact: hasRoom ? exact : undefined });
      this.#announced = announced;
    });
  }

  async load(
    target?: string,
  ): Promise<{ atSource: DataType; earlier: DataType }> {
    const entries = await this.#entries();
    return {
      atSource: announcedType(entries),
      // Routers that meet a new field at the same moment can disagree. The first entry then counts.
      earlier: this.#own(entries, target)
        .reduce(
          (all, { type }) => joined(all, type, (first) => first),
          unknownType,
        ),
    };
  }

  async #entries(): Promise<readonly StoredType[]> {
    return JSON.parse(await this.#memory.load(typesName) ?? "[]");
  }

  #save(entry: Omit<StoredType, "stageId">): Promise<void> {
    return this.#memory.save(typesName, JSON.stringify(entry));
  }

  #own(entries: readonly StoredType[], target?: string): StoredType[] {
    return entries.filter((each) =>
      each.stageId === this.#stageId && each.target === target
    );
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
      "Schemas of the source are too large for the cluster, so sinks infer the types of further fields",
      { bytesMax: sourceTypeBytesMax },
    );
  }
}

/** What all sources of a pipeline have announced. */
export function announcedType(entries: readonly StoredType[]): DataType {
  const { type, exact } = joinedEntries(
    entries.filter(({ target }) => target === undefined),
  );
  return refined(type, exact);
}

function joinedEntries(
  entries: readonly StoredType[],
): { type: DataType; exact: DataType } {
  const all = (name: "type" | "exact"): DataType =>
    entries.reduce(
      (sum, each) => joined(sum, each[name] ?? unknownType),
      unknownType,
    );
  return { type: all("type"), exact: all("exact") };
}
