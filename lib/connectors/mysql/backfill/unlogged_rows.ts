/**
 * Watches the rows of the binlog for cascades. A cascade becomes a notice for each table that it reaches. If a target
 * could not find the rows by that notice, the table is copied again.
 */
import type { Log } from "../../../base/log.ts";
import { sameRange } from "../../../base/same_bytes.ts";
import { ByteWriter } from "../../../core/records/byte_writer.ts";
import type {
  CascadeNotice,
  ForeignKey,
} from "../../../core/records/table_change.ts";
import { tableLabel } from "../../shared/mirror/stops.ts";
import type { TableName } from "../../shared/contract/contract.ts";
import { nameKey } from "../../shared/placeholders/table_patterns.ts";
import { type Cells, type Rows, sqlNull } from "../binlog/rows.ts";
import { type TableMap, Type } from "../binlog/table_map.ts";
import { valueFormOf } from "../binlog/values.ts";
import type { Edge } from "../changes/cascades.ts";
import type { RowWatcher } from "../changes/observer.ts";
import { admit, shapeSum } from "./admission.ts";
import { isLoop, type Path, pathsFrom } from "./cascade_paths.ts";
import type { CatalogColumn } from "./columns.ts";
import type { KnownTable, MySqlCopier } from "./copier.ts";
import { idOf, type Rules, withSeen } from "./copy_state.ts";
import { describeTable } from "./described_table.ts";
import { afterCascade, isExact, withStale } from "./stale_tables.ts";
import { ignoresCase, isComparable, isPlain } from "./text_keys.ts";

/** `tables` has the table of each step. */
type Send = (tables: readonly KnownTable[], notice: CascadeNotice) => void;

/** No notice can name the rows. The message says why, unless that is only so for a moment. */
class NeedsCopy extends Error {}

const utf8 = new TextDecoder();

export class UnloggedRows {
  readonly #out = new ByteWriter();
  /** The event whose deletes have their notices. */
  #deletes: Rows | undefined;
  readonly #warned = new Set<number>();

  constructor(
    readonly copier: MySqlCopier,
    readonly rules: Rules,
    readonly log: Log,
  ) {}

  /** For a table that need not be selected. Undefined if its rows do not matter. */
  watcher(map: TableMap, send: Send): RowWatcher | undefined {
    const { copier } = this, { graph, tables, rule } = copier.catalog;
    const isKeyless = this.rules.takesKeyless && map.key.length === 0;
    const texts = tables.get(nameKey(map))?.textKeys ?? [];
    const edges = rule ? graph.edgesOf(map) : [];
    if (map.hasOldTimes) return () => this.#lose(map, edges);
    if (!isKeyless && texts.length + edges.length === 0) return undefined;
    const textsAt = texts.map((it) => 2 * indexOf(map, it));
    const referenced = [...new Set(edges.flatMap((it) => it.referenced))];
    const keysAt = referenced.map((it) => 2 * indexOf(map, it));
    return (rows, before, after) => {
      const { state } = copier, { op, view, isWhole, checksKeys } = rows;
      if (isKeyless) copier.state = withStale(state, [map]);
      const isOdd = (at: number) => !isPlain(view, after[at]!, after[at + 1]!);
      if (
        op !== "delete" && textsAt.some((at) => after[at]! >= 0 && isOdd(at))
      ) {
        copier.noteOddText(idOf(state, map));
      }
      if (checksKeys && op === "update") {
        const changed = referenced.filter((_, n) =>
          !isWhole || differs(view, before, after, keysAt[n]!)
        );
        if (changed[0]) this.#follow(rows, [before], send, { changed, after });
      } else if (checksKeys && op === "delete" && edges[0]) {
        // The order of deletes does not matter, so all of an event share their notices.
        if (this.#deletes === rows) return copier.state !== state;
        this.#deletes = rows;
        this.#follow(rows, [before, ...rows.ahead()], send);
      }
      return copier.state !== state;
    };
  }

  /** For rows that cannot be read. Their table is left out, and the tables of their cascades are copied again. */
  #lose(table: TableName, edges: readonly Edge[]): boolean {
    const { copier } = this, { state, catalog: { graph } } = copier;
    const id = idOf(state, table);
    copier.state = withStale(
      id && !state.tables[id]!.isLeftOut
        ? withSeen(state, id, { isLeftOut: true })
        : state,
      graph.below(edges).values(),
    );
    return copier.state !== state;
  }

  #follow(
    rows: Rows,
    old: readonly Cells[],
    send: Send,
    update?: { readonly changed: readonly string[]; readonly after: Cells },
  ): void {
    const { copier } = this, { graph } = copier.catalog;
    const { paths, tangled } = pathsFrom(graph, rows.table, update?.changed);
    const missed = new Map<TableName, string>();
    for (const table of graph.below(tangled).values()) {
      missed.set(table, "its foreign keys form a circle, or share a column");
    }
    for (const path of paths) {
      const { child } = path.edges.at(-1)!;
      if (!idOf(copier.state, child)) continue;
      try {
        const tables = path.edges.map((it) => this.#known(it.child));
        const notice = this.#noticeOf(path, tables, rows, old, update?.after);
        if (notice.values.length === 0) continue;
        const table = tables.at(-1)!, { loops } = notice.steps.at(-1)!;
        // A new key could collide with a stale row, or lie in a range that the running copy has passed.
        const hasNewKey = notice.set?.some(([it]) => table.key.includes(it));
        need(!hasNewKey || isExact(copier.state, table.id), "");
        send(tables, notice);
        copier.noteCascade(table.id);
        copier.state = afterCascade(
          copier.state,
          table,
          loops[0] ? tables : tables.slice(0, -1),
        );
      } catch (error) {
        if (!(error instanceof NeedsCopy)) throw error;
        missed.set(child, error.message);
      }
    }
    for (const [table, reason] of missed) this.#warn(table, reason);
    copier.state = withStale(copier.state, missed.keys());
  }

  #warn(table: TableName, reason: string): void {
    const id = idOf(this.copier.state, table);
    if (!id || !reason || this.#warned.has(id)) return;
    this.#warned.add(id);
    this.log.warn("Table is copied again after each cascade", {
      table: `${table.schema}.${table.name}`,
      reason,
    });
  }

  /** The table of the catalog, if it had that form at this place of the stream. */
  #known(name: TableName): KnownTable {
    const { state, catalog: { tables, rule } } = this.copier;
    const table = tables.get(nameKey(name)), label = tableLabel(name);
    need(rule !== "copy", "");
    need(rule === "run", "a function or a service can change its rows");
    need(table, `${label} is not mirrored`);
    const seen = state.tables[idOf(state, name) ?? 0];
    need(!table.keyless, `${label} has no key`);
    need(!seen?.isLeftOut, `${label} is left out`);
    need(!seen?.hasOddText, `a key of ${label} has a text that is not ASCII`);
    const { sent } = admit(state, table, this.rules);
    need(sent && seen!.shape === shapeSum(table), "");
    return sent;
  }

  #noticeOf(
    { edges, set }: Path,
    tables: readonly KnownTable[],
    rows: Rows,
    old: readonly Cells[],
    after: Cells | undefined,
  ): CascadeNotice {
    const { state, catalog } = this.copier, first = edges[0]!;
    const parent = catalog.tables.get(nameKey(first.parent));
    const sent = parent && admit(state, parent, this.rules).sent;
    need(rows.isWhole && !rows.table.fault && (sent || !parent), "");
    // The values of an excluded column must not get into a notice.
    if (sent) first.referenced.forEach((it) => columnOf(sent, it));
    // At the time of the row, another column can have had that name.
    const isInPlace = (it: string) =>
      !parent || indexOf(parent, it) === indexOf(rows.table, it);
    need(first.referenced.every(isInPlace), "");
    const steps = edges.map((edge, n) => {
      const table = tables[n]!, isLast = n === edges.length - 1;
      const isDeleted = !after && !(isLast && set);
      const loops = isDeleted
        ? catalog.graph.edgesOf(table).filter(isLoop)
        : [];
      return {
        table: isLast
          ? undefined
          : JSON.parse(describeTable(state, table).text),
        key: keyOf(edge, table, tables[n - 1]),
        loops: loops.map((it) => keyOf(it, table, table)),
      };
    });
    const values = old.map((cells) =>
      first.columns.map((it, n) =>
        this.#text(rows, cells, first.referenced[n]!, columnOf(tables[0]!, it))
      )
    ).filter((texts) => texts.every((it) => it !== null));
    need(!set || !edges.at(-1)!.feedsGenerated, "it has a generated column");
    const settings = set && Array.from(set, ([name, from]) => {
      const column = columnOf(tables.at(-1)!, name);
      const text = from && this.#text(rows, after!, from, column, true);
      return [column.name, text] as const;
    });
    return { kind: "cascade", values, steps, ...settings && { set: settings } };
  }

  /** A value of the parent's row, as the child's column has it. */
  #text(
    { table, view }: Rows,
    cells: Cells,
    name: string,
    { form, definition }: CatalogColumn,
    isStored = false,
  ): string | null {
    const n = indexOf(table, name), own = table.columns[n], out = this.#out;
    const start = cells[2 * n]!, end = cells[2 * n + 1]!;
    need(own, "");
    if (start === sqlNull) return null;
    // The server pads a value of a fixed length.
    const isFixed = /^(char|binary|uuid)/.test(definition);
    need(!isStored || isFixed === (own.type === Type.Char), "");
    need(form !== "text" || isPlain(view, start, end), "");
    out.length = 0;
    valueFormOf(
      own,
      form === "text" ? "utf8" : "binary",
      form === "uuid" ? form : undefined,
    ).write(out, view, start, end);
    const json = utf8.decode(out.written);
    return form === "number" ? json : JSON.parse(json);
  }
}

function need(condition: unknown, reason: string): asserts condition {
  if (!condition) throw new NeedsCopy(reason);
}

function keyOf(edge: Edge, child: KnownTable, parent?: KnownTable): ForeignKey {
  return edge.columns.map((name, n) => {
    const column = columnOf(child, name), referenced = edge.referenced[n]!;
    return {
      column: column.name,
      referenced: parent ? columnOf(parent, referenced).name : referenced,
      ignoresCase: ignoresCase(column),
    };
  });
}

function columnOf(table: KnownTable, name: string): CatalogColumn {
  const column = table.columns[indexOf(table, name)];
  const label = `the column ${table.name}.${name}`;
  need(column, `${label} is excluded`);
  need(isComparable(column), `only the server can compare ${label}`);
  return column;
}

function indexOf(
  { columns }: { readonly columns: readonly { readonly name: string }[] },
  name: string,
): number {
  return columns.findIndex((it) => it.name.toLowerCase() === name);
}

/** True if the column at this entry had a value, and may have another now. */
function differs(
  view: DataView,
  before: Cells,
  after: Cells,
  at: number,
): boolean {
  if (at < 0) return true;
  const old = before[at]!, now = after[at]!, size = before[at + 1]! - old;
  return old !== sqlNull &&
    (now === sqlNull || after[at + 1]! - now !== size ||
      !sameRange(view, old, view, now, size));
}
