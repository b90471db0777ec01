/**
 * What the target and the earlier inputs of one run say about each column. The first decision stays.
 *
 *   first file      second file      the second is read as
 *   1.234,50        1.234            1234
 *   31/01/2024      01/02/2024       the first of February
 *   9.9             NA               NULL
 */
import type { Earlier, Habit, Reading } from "../formats/cells/readings.ts";
import { typedColumnsMax } from "../formats/limits.ts";
import type { DataType } from "../column_types/data_type.ts";
import type { StageContext } from "../contract/contract.ts";

type Types = ReadonlyMap<string, DataType>;

const ofStages = new WeakMap<StageContext, EarlierReadings>();

export class EarlierReadings {
  /** By the name in lower case, as a table finds its columns. */
  readonly #target: Types;
  readonly #types = new Map<string, DataType>();
  readonly #keptBlanks = new Map<string, string>();
  readonly #habits = new Map<string, Habit>();
  /** For a column without a habit of its own. */
  readonly #allHabits = new Set<Habit>();

  private constructor(target: Types = new Map()) {
    this.#target = new Map(
      Array.from(target, ([name, type]) => [name.toLowerCase(), type]),
    );
  }

  /** All inputs of a stage share one. */
  static of(stage: StageContext, target?: Types): EarlierReadings {
    if (!ofStages.has(stage)) ofStages.set(stage, new EarlierReadings(target));
    return ofStages.get(stage)!;
  }

  get(name: string): Earlier {
    const stored = this.#target.get(name.toLowerCase());
    const habit = this.#habits.get(name);
    return {
      type: stored ?? this.#types.get(name),
      keptBlank: this.#keptBlanks.get(name),
      habits: new Set(habit ? [habit] : this.#allHabits),
      lacksThousandths: stored?.kind === "long" ||
        stored?.kind === "decimal" && stored.scale < 3,
    };
  }

  add(readings: ReadonlyMap<string, Reading>): void {
    for (const [name, { type, habit, keptBlank }] of readings) {
      if (keptBlank !== undefined && this.#keptBlanks.size < typedColumnsMax) {
        this.#keptBlanks.set(name, keptBlank);
      }
      if (type.kind === "null") continue;
      if (!this.#types.has(name)) {
        if (this.#types.size >= typedColumnsMax) continue;
        this.#types.set(name, type);
      }
      if (!habit || this.#habits.has(name)) continue;
      this.#habits.set(name, habit);
      this.#allHabits.add(habit);
    }
  }
}
