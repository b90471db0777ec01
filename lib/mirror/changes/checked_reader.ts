/** Reads changes for a table whose columns do not take every value of the source. */
import type { BatchView } from "../../data/batch_view.ts";
import type { SourceTable } from "../../data/table_change.ts";
import { type Cells, type Operation, RowReader } from "./rows.ts";

type Check = (text: string) => boolean;
/** Makes the error for the value of column `n` in this record. */
type Refuse = (record: number, n: number, text: string) => Error;

export class CheckedReader extends RowReader {
  readonly #checks: readonly (readonly [n: number, Check])[];
  readonly #keyChecks: readonly (readonly [n: number, Check])[];
  readonly #refuse: Refuse;

  /** `checks` has an entry for each column that needs one. */
  constructor(
    batch: BatchView,
    table: Pick<SourceTable, "columns" | "key">,
    checks: readonly (Check | undefined)[],
    refuse: Refuse,
  ) {
    super(batch, table);
    this.#checks = checks.flatMap((it, n) => it ? [[n, it] as const] : []);
    this.#keyChecks = this.#checks.filter(([n]) => this.key.includes(n));
    this.#refuse = refuse;
  }

  override read(i: number): Operation {
    const op = super.read(i);
    if (this.#checks.length === 0 || op === "truncate") return op;
    // A rounded key would delete another row.
    if (op === "delete" || this.hasNewKey) {
      this.#check(i, this.before, this.#keyChecks);
    }
    if (op !== "delete") this.#check(i, this.after, this.#checks);
    return op;
  }

  #check(
    i: number,
    cells: Cells,
    checks: readonly (readonly [number, Check])[],
  ): void {
    for (const [n, takes] of checks) {
      const text = this.textAt(cells, n);
      if (typeof text === "string" && !takes(text)) {
        throw this.#refuse(i, n, text);
      }
    }
  }
}
