// Pure: no I/O, no clock, no randomness.
/** Finds the ways on which the delete or the new key of a row reaches other rows. */
import type { TableName } from "../../shared/contract/contract.ts";
import { nameKey } from "../../shared/placeholders/table_patterns.ts";
import type { Edge } from "../changes/cascades.ts";
import type { CascadeGraph } from "./cascade_graph.ts";

/** Ways on which one change reaches other tables. The tables at further ones are copied again. */
export const mysqlCascadePathsMax = 1_000;

/** For each column that changes, the column of the first row that has its new value. Null stands for NULL. */
type Settings = ReadonlyMap<string, string | null>;

export interface Path {
  readonly edges: readonly Edge[];
  /** Undefined if the rows at its end are deleted. */
  readonly set: Settings | undefined;
}

export interface Paths {
  /** A path comes before its beginnings, because it needs their rows as they were. */
  readonly paths: Path[];
  /** The edges that no path follows: in a circle of tables, or if the result depends on the server's order. */
  readonly tangled: Edge[];
}

/** Without `changed` columns, the row is deleted. */
export function pathsFrom(
  graph: CascadeGraph,
  parent: TableName,
  changed?: readonly string[],
): Paths {
  const found: Paths = { paths: [], tangled: [] };
  const walk = (above: readonly Edge[], before: Settings | undefined): void => {
    for (const edge of graph.edgesOf(above.at(-1)?.child ?? parent)) {
      const moved = edge.referenced.flatMap((it, n) =>
        before?.has(it) ? [[edge.columns[n]!, before.get(it)!] as const] : []
      );
      const action = before ? moved[0] && edge.onUpdate : edge.onDelete;
      if (!action || !before && above.length > 0 && isLoop(edge)) continue;
      const isNulled = action === "set null", edges = [...above, edge];
      const set: Settings | undefined = isNulled
        ? new Map(edge.columns.map((it) => [it, null]))
        : before && new Map(moved);
      const isTangled = isNulled
        ? sharesColumn(graph, edge)
        : above.some(({ child }) => nameKey(child) === nameKey(edge.child));
      if (isTangled || found.paths.length >= mysqlCascadePathsMax) {
        found.tangled.push(edge);
      } else {
        walk(edges, set);
        found.paths.push({ edges, set });
      }
    }
  };
  walk([], changed && new Map(changed.map((it) => [it, it])));
  return found;
}

/** True if the edge deletes rows of its parent's table. One step of a path follows it to any depth. */
export function isLoop({ parent, child, onDelete }: Edge): boolean {
  return onDelete === "cascade" && nameKey(parent) === nameKey(child);
}

function sharesColumn(graph: CascadeGraph, edge: Edge): boolean {
  return [
    ...graph.edgesInto(edge.child).flatMap((it) =>
      it === edge ? [] : it.columns
    ),
    ...graph.edgesOf(edge.child).flatMap((it) => it.referenced),
  ].some((it) => edge.columns.includes(it));
}
