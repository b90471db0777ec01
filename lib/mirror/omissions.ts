/**
 * Warns if a function may have missed a large value that an update has left out. Only its author knows which columns
 * depend on that value, so the mirror cannot tell a wrong NULL from an intended one.
 */
import type { StageContext } from "../connector/contract.ts";
import type { SourceTable } from "../data/table_change.ts";
import type { RowReader } from "./changes/rows.ts";
import { fullIdentityAdvice, tableLabel } from "./stops.ts";

export class Omissions {
  readonly #stage: StageContext;
  /** Each table gets one warning. */
  readonly #warned = new Set<string>();
  /** The columns that each reader has reported. A reader ends with its batch, so an edited function counts too. */
  readonly #noted = new WeakMap<RowReader, Set<number>>();

  constructor(stage: StageContext) {
    this.#stage = stage;
  }

  /** Takes the update that the reader has read last. No write waits for the warning. */
  note(table: SourceTable, reader: RowReader): void {
    const noted = this.#noted.get(reader) ?? new Set();
    for (const n of reader.unchanged) {
      if (noted.has(n)) continue;
      this.#noted.set(reader, noted.add(n));
      const { names, firstField } = reader;
      // After a failure, the next such batch asks again.
      this.#warn(table, names[n]!, names.slice(firstField)).catch(() => {});
    }
  }

  async #warn(
    table: SourceTable,
    column: string,
    fields: readonly string[],
  ): Promise<void> {
    const { feed, log } = this.#stage;
    const label = tableLabel(table);
    const matters = fields.length > 0 || await feed?.mayRead?.(column);
    if (!matters || this.#warned.has(label)) return;
    this.#warned.add(label);
    const kept = fields.length > 0
      ? `These fields keep their old values, unless the function has set them: ${
        fields.join(", ")
      }. `
      : "";
    log.warn(
      `An update of table ${label} omits the unchanged large value of ${
        JSON.stringify(column)
      }, ` +
        `so a column that a function computes from it can be wrong. ${kept}` +
        `To give functions whole rows, run ${fullIdentityAdvice(table)}`,
    );
  }
}
