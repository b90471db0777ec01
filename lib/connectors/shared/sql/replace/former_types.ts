/** The types that a table had before a run, beside those of its draft. All writers of the draft share them. */
import type { Log } from "../../../../base/log.ts";
import { type DataType, isSameType } from "../../column_types/data_type.ts";
import { changeWarning } from "../../column_types/usual_type.ts";
import type { ChosenType, StoredColumn } from "../table.ts";

type Columns = readonly Pick<StoredColumn, "name" | "chosen">[];

export class FormerTypes {
  /** Why each of these columns has its former type in the draft too. The first batch empties it. */
  readonly fixed: Map<string, string> = new Map();
  readonly #former = new Map<string, ChosenType>();
  #draft: Columns = [];
  #typeName: (type: DataType) => string = String;

  /** Takes the columns of the table. */
  add(columns: Columns): void {
    for (const { name, chosen } of columns) {
      if (chosen && chosen.type.kind !== "null") this.#former.set(name, chosen);
    }
  }

  get(column: string): ChosenType | undefined {
    return this.#former.get(column);
  }

  /** Takes the columns of the draft, as a batch has left them. */
  follow(draft: Columns, typeName: (type: DataType) => string): void {
    this.#draft = draft;
    this.#typeName = typeName;
  }

  /** This comes before the swap, so that no kill leaves a change unsaid. */
  report(table: string, log: Log): void {
    for (const { name: column, chosen: now } of this.#draft) {
      const former = this.get(column);
      if (!former || !now || /^(null|mixed)$/.test(now.type.kind)) continue;
      if (isSameType(former.type, now.type)) continue;
      const [was, type] = [former.type, now.type].map(this.#typeName);
      log.warn(changeWarning(former, now), { table, column, type, was });
    }
  }
}
