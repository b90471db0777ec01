/** The graph of foreign keys that cascade from a parent table to its children. */
import type { TableName } from "../../shared/contract/contract.ts";
import { nameKey } from "../../shared/placeholders/table_patterns.ts";
import {
  cascadesIn,
  changeOf,
  definedBy,
  movesRows,
} from "../binlog/statement.ts";
import type { Words } from "../binlog/words.ts";
import type { Edge } from "../changes/cascades.ts";

export class CascadeGraph {
  readonly #edges: readonly Edge[];
  readonly #byParent: ReadonlyMap<string, Edge[]>;
  readonly #byChild: ReadonlyMap<string, Edge[]>;

  constructor(edges: readonly Edge[] = []) {
    this.#edges = edges;
    this.#byParent = Map.groupBy(edges, ({ parent }) => nameKey(parent));
    this.#byChild = Map.groupBy(edges, ({ child }) => nameKey(child));
  }

  /**
   * The graph is that of a later or an earlier time than the stream. So a table is stale if a statement changes a
   * foreign key or a name on the way to it. Only if it `hadCascades`, a dropped key can have changed its rows.
   */
  staleAfter(
    words: Words,
    hadCascades: (table: TableName) => boolean,
  ): TableName[] {
    const from = (parents: readonly TableName[]) =>
      this.below(parents.flatMap((it) => this.edgesOf(it))).values();
    const own = definedBy(words), addsKey = cascadesIn(words).length > 0;
    const dropsKey = / drop (foreign key|constraint) /i.test(words.text);
    const moved = movesRows(words) ? words.tables : [];
    return [
      ...[...own, ...from(own)].filter((it) =>
        addsKey || dropsKey && hadCascades(it)
      ),
      // The graph has only one of the names of a renamed child.
      ...moved.some((it) => this.edgesInto(it).length > 0) ? moved : [],
      ...from(changeOf(words)?.targets ?? moved),
    ];
  }

  edgesOf(parent: TableName): readonly Edge[] {
    return this.#byParent.get(nameKey(parent)) ?? [];
  }

  edgesInto(child: TableName): readonly Edge[] {
    return this.#byChild.get(nameKey(child)) ?? [];
  }

  /** The tables that these edges lead to, also through other tables. By `nameKey`. */
  below(edges: readonly Edge[] = this.#edges): Map<string, TableName> {
    const all = new Map(edges.map(({ child }) => [nameKey(child), child]));
    for (const table of all.values()) {
      for (const { child } of this.edgesOf(table)) {
        all.set(nameKey(child), child);
      }
    }
    return all;
  }

  /** The order of copies in which a cascade finds the rows of each table that it passes. */
  parentsFirst<T extends TableName>(tables: readonly T[]): T[] {
    const left = new Map(tables.map((it) => [nameKey(it), it]));
    const take = (name: TableName): T[] => {
      const table = left.get(nameKey(name));
      if (!left.delete(nameKey(name))) return [];
      return [...this.edgesInto(name).flatMap((it) => take(it.parent)), table!];
    };
    return tables.flatMap(take);
  }
}
