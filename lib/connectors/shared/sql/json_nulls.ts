/**
 * A payload has `null` both for NULL and for a null of JSON. So a query or a snapshot lists the second kind in the
 * metadata of its record, if an SQL table gets that record.
 */
import type { StageContext } from "../contract/contract.ts";
import type { SinksBehind } from "../contract/facts.ts";
import { sharedFields } from "../../../core/records/batch_builder.ts";

export const jsonNullsName = "json_nulls";

/** Collects the nulls of JSON in the current row of a source. */
export class JsonNulls {
  readonly #tables: SinksBehind["sqlTables"];
  readonly #columns: string[] = [];

  constructor(tables?: SinksBehind["sqlTables"]) {
    this.#tables = tables;
  }

  static async of({ sinksBehind }: StageContext): Promise<JsonNulls> {
    return new JsonNulls((await sinksBehind?.())?.sqlTables);
  }

  /** Returns false if a sink will take this null for NULL. */
  add(column: string): boolean {
    if (this.#tables) this.#columns.push(column);
    return this.#tables === "all";
  }

  /** Ends the row. Returns the further fields of its record, if it has any. */
  take(): Uint8Array | undefined {
    if (this.#columns.length === 0) return undefined;
    const names = JSON.stringify(this.#columns.splice(0));
    return sharedFields({ metadata: { [jsonNullsName]: names } });
  }
}
