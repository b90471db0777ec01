/**
 * The replica identities of the partitions of one table. The server sends a change of a partition
 * under the name and the identity of the partitioned table. But the old row has the values of the
 * partition's own identity, and NULL in all other columns.
 */
import {
  type Column,
  notSent,
  type Relation,
  sqlNull,
  type Tuple,
} from "../wire/pgoutput.ts";

interface Identity {
  readonly isFull: boolean;
  /** The names of the key's columns. */
  readonly key: readonly string[];
}

export class PartitionIdentities {
  /** The partitions that the server has described, by id. */
  readonly #partitions = new Map<number, Identity>();
  /** The different identities that are indexes, as columns of the table. */
  #indexes: (readonly Column[])[] = [];
  #hasFull = false;

  /** Adds a partition. Returns the key columns for the changes of `table`. */
  add(table: Relation, partition: Relation): readonly Column[] {
    this.#partitions.set(partition.id, {
      isFull: partition.hasFullIdentity,
      key: partition.keyColumns.map(({ name }) => name).sort(),
    });
    const indexes = new Map<string, readonly string[]>();
    const keys = new Map<string, readonly string[]>();
    this.#hasFull = false;
    for (const { isFull, key } of this.#partitions.values()) {
      const text = key.join("\0");
      if (isFull) this.#hasFull = true;
      else indexes.set(text, key);
      // A full old row has the values for the key of the table.
      const hasOwnKey = !isFull || table.keyColumns.length === 0;
      if (hasOwnKey && key.length > 0) keys.set(text, key);
    }
    const columnsOf = (names: readonly string[]): readonly Column[] =>
      table.columns.filter(({ name }) => names.includes(name));
    this.#indexes = Array.from(indexes.values(), columnsOf);
    // A change does not name its partition, so only a key that all partitions share is certain.
    return keys.size === 1
      ? columnsOf(keys.values().next().value!)
      : table.keyColumns;
  }

  /**
   * Marks the NULLs that are no old values. Returns the columns of the index that the row has, or
   * undefined if it is a full row. The columns of such an index are never NULL.
   */
  trim(before: Tuple): readonly Column[] | undefined {
    let values = 0;
    for (let i = 0; i < before.length; i++) if (before[i]! > 0) values++;
    let found: readonly Column[] | undefined;
    for (const columns of this.#indexes) {
      if (columns.length === values && hasValues(before, columns)) {
        found = columns;
      }
    }
    if (!found && this.#hasFull) return undefined;
    for (let i = 0; i < before.length; i++) {
      if (before[i] === sqlNull) before[i] = notSent;
    }
    return found;
  }
}

export function hasValues(row: Tuple, columns: readonly Column[]): boolean {
  for (let i = 0; i < columns.length; i++) {
    if (row[columns[i]!.index]! <= 0) return false;
  }
  return true;
}
