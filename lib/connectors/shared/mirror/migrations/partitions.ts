// Pure: no I/O, no clock, no randomness.
/** Follows the partitions of a table, and says which rows an archive must keep. */
import type {
  RowSet,
  SourcePartition,
  TableNotice,
} from "../../../../core/records/table_change.ts";
import { unionOf } from "./row_sets.ts";
import type { Description, MigrationStep } from "./steps.ts";

/** Old partitions of a table whose kept rows a mirror remembers. It joins older ones, or else any row may be of an old partition. */
export const mirrorKeptPartitionsMax = 500;

type Kept = Pick<Description, "kept" | "hasUnlisted">;

/** The rows of old partitions that simple conditions name. */
export function keptRows({ kept }: Kept): RowSet[] {
  return kept.flatMap(({ rows }) => rows ? [rows] : []);
}

/** True if any row may be of an old partition. */
export function keepsUnnamedRows(
  { kept, hasUnlisted, isArchive }: Description,
): boolean {
  return hasUnlisted && isArchive || kept.some(({ rows }) => !rows);
}

/** The rows of an archive that surely belong to no old partition. */
export function presentRows(
  description: Description,
): RowSet[] | undefined {
  const { partitions, isArchive } = description;
  if (!isArchive) return undefined;
  // A later partition can cover the rows of an old one.
  return keepsUnnamedRows(description)
    ? []
    : partitions.flatMap(({ rows, by }) => rows && !by ? [rows] : []);
}

/** `moves` has the new name of each column. */
export function partitionsOf(
  before: Description,
  { partitioning, isArchive }: TableNotice,
  moves: ReadonlyMap<string, string>,
): Kept & Pick<Description, "partitions"> & { steps: MigrationStep[] } {
  const { partitions = [], missing } = partitioning ?? {};
  const ids = new Set(partitions.map(({ id }) => id));
  const isGone = ({ id }: SourcePartition): boolean => !ids.has(id);
  const renamed = (partition: SourcePartition): SourcePartition => ({
    ...partition,
    ...partition.rows && {
      rows: partition.rows.map((each) => ({
        ...each,
        column: moves.get(each.column) ?? each.column,
      })),
    },
  });
  const gone = before.partitions.filter(isGone);
  const kept = before.kept.filter(isGone);
  if (!missing) {
    // If the notice has no list, any partition may have left.
    const unsure = partitioning ? gone : gone.map(({ rows: _, ...it }) => it);
    return {
      partitions: [...unsure.map(renamed), ...partitions],
      kept: kept.map(renamed),
      hasUnlisted: isArchive && !partitioning || before.hasUnlisted,
      steps: [],
    };
  }
  // The rows of a partition with partitions of its own are theirs.
  const keepsRows = missing === "keep";
  const leaves = gone.filter(({ by }) => !by)
    .map((leaf) => keepsRows ? withRowsOfParent(leaf, gone) : leaf);
  return {
    partitions,
    ...keepsRows
      ? bounded([...kept, ...leaves].map(renamed), before)
      : { kept: [] },
    steps: (keepsRows ? leaves : [...kept, ...leaves]).map((partition) => ({
      kind: "drop partition",
      partition: renamed(partition),
      keepsRows,
    })),
  };
}

/** If a month has left with its hash partitions, the month names their rows. */
function withRowsOfParent(
  partition: SourcePartition,
  gone: readonly SourcePartition[],
): SourcePartition {
  if (partition.rows) return partition;
  const parent = gone.find(({ id }) => id === partition.parent);
  const rows = parent && withRowsOfParent(parent, gone).rows;
  return rows ? { ...partition, rows } : partition;
}

/** Joins the oldest partitions, or else forgets them. */
function bounded(kept: SourcePartition[], { hasUnlisted }: Kept): Kept {
  while (kept.length > mirrorKeptPartitionsMax) {
    const oldest = kept.shift()!;
    const unions = kept.map(({ rows }) =>
      oldest.rows && rows && unionOf(oldest.rows, rows)
    );
    const n = unions.findIndex(Boolean);
    if (n < 0) hasUnlisted = true;
    else kept[n] = { ...kept[n]!, rows: unions[n]! };
  }
  return { kept, hasUnlisted };
}
