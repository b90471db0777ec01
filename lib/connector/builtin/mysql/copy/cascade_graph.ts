/** Says which tables a change of a parent may have changed, for `cascades: copy`. */
import { sameRange } from "../../../../base/same_bytes.ts";
import type { TableName } from "../../../contract.ts";
import { nameKey } from "../../../names/table_patterns.ts";
import { type Cells, type Rows, sqlNull } from "../binlog/rows.ts";
import {
  type Cascade,
  cascadesIn,
  changeOf,
  definedBy,
  movesRows,
} from "../binlog/statement.ts";
import type { Words } from "../binlog/words.ts";
import { cascadesOf } from "../changes/cascades.ts";
import type { Connection } from "../connection.ts";

export type Edge = Cascade & { readonly child: TableName };

export class CascadeGraph {
  /** Tables whose foreign keys the user may not read. */
  readonly hidden: TableName[] = [];
  readonly #byParent = new Map<string, Edge[]>();

  /** Has these tables and their ancestors, which need not be mirrored. */
  static async read(
    db: Connection,
    tables: readonly TableName[],
  ): Promise<CascadeGraph> {
    const graph = new CascadeGraph(), all = byName(tables);
    for (const { schema, name } of all.values()) {
      const child = { schema, name }, cascades = await cascadesOf(db, child);
      if (!cascades) graph.hidden.push(child);
      for (const cascade of cascades ?? []) {
        const { parent } = cascade, key = nameKey(parent);
        graph.#byParent.set(key, [...graph.edgesOf(parent), {
          ...cascade,
          child,
        }]);
        all.set(key, parent);
      }
    }
    return graph;
  }

  /**
   * The graph is that of a later or an earlier time than the stream. So a table is stale if a statement changes a
   * foreign key or a name on the way to it. Only with `hadCascades` a dropped key can have changed rows.
   */
  staleAfter(words: Words, hadCascades: boolean): TableName[] {
    const changesKey = cascadesIn(words).length > 0 ||
      hadCascades && / drop (foreign key|constraint) /i.test(words.text);
    const own = changesKey ? definedBy(words) : [];
    const parents = changeOf(words)?.targets ??
      (movesRows(words) ? words.tables : own);
    return [
      ...own,
      ...this.below(parents.flatMap((it) => this.edgesOf(it))).values(),
    ];
  }

  edgesOf(parent: TableName): readonly Edge[] {
    return this.#byParent.get(nameKey(parent)) ?? [];
  }

  /** The tables that these edges lead to, also through other tables. By `nameKey`. */
  below(
    edges: readonly Edge[] = [...this.#byParent.values()].flat(),
  ): Map<string, TableName> {
    const all = byName(edges.map(({ child }) => child));
    for (const table of all.values()) {
      for (const { child } of this.edgesOf(table)) {
        all.set(nameKey(child), child);
      }
    }
    return all;
  }
}

/** True if the current row of the parent may start this cascade. */
export function starts(
  { onDelete, onUpdate }: Cascade,
  { op, table, view, isWhole }: Rows,
  before: Cells,
  after: Cells,
): boolean {
  if (op !== "update") return op === "delete" && onDelete;
  return onUpdate.some((column) => {
    const at = 2 *
      table.columns.findIndex(({ name }) => name.toLowerCase() === column);
    if (at < 0 || !isWhole) return true;
    const old = before[at]!, now = after[at]!, size = before[at + 1]! - old;
    return old !== sqlNull &&
      (now === sqlNull || after[at + 1]! - now !== size ||
        !sameRange(view, old, view, now, size));
  });
}

function byName(tables: readonly TableName[]): Map<string, TableName> {
  return new Map(tables.map((it) => [nameKey(it), it]));
}
