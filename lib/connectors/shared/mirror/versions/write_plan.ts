// Pure: no I/O, no clock, no randomness.
/**
 * Turns the changes of one table into whole rows with versions. The values that a change lacks come from
 * the row before it. The result is the same if the target has some of the changes already.
 */
import type { Key, StoredRow } from "./store.ts";

export interface RowChange {
  /** The index of the record in its batch. */
  readonly record: number;
  readonly version: bigint;
  readonly key: Key;
  /** Set if an update has changed the key. */
  readonly oldKey?: Key | undefined;
  /** Undefined for a delete. A value is undefined if it stays as the target has it. */
  readonly values?: readonly (string | null | undefined)[];
  /** True if an update omits values. It then needs the row before it. */
  readonly isPartial?: boolean;
}

export interface NewRow extends StoredRow {
  readonly record: number;
}

export interface WritePlan {
  /** The number of changes that the plan covers. The others need a new plan after its writes. */
  readonly count: number;
  /** Rows with values from another key. They must be durable before `others` deletes that key. */
  readonly moved: readonly NewRow[];
  readonly others: readonly NewRow[];
}

/** The keys whose rows `planWrites` needs. */
export function keysToRead(changes: readonly RowChange[]): Key[] {
  const keys = new Map<string, Key>();
  for (const { key, oldKey = key, values } of changes) {
    if (values?.includes(undefined)) keys.set(idOf(oldKey), oldKey);
  }
  return [...keys.values()];
}

export function planWrites(
  changes: readonly RowChange[],
  stored: readonly StoredRow[],
): WritePlan {
  const rows = new Map(stored.map((row) => [idOf(row.key), row]));
  const written = new Map<string, NewRow>();
  const moved = new Set<string>(), left = new Set<string>();
  const put = (id: string, row: NewRow, isMoved: boolean): void => {
    if ((rows.get(id)?.version ?? 0n) > row.version) return;
    rows.set(id, row);
    written.set(id, row);
    if (isMoved) moved.add(id);
    else moved.delete(id);
  };
  let count = 0;
  for (const { record, version, key, oldKey, values, isPartial } of changes) {
    const id = idOf(key), oldId = oldKey ? idOf(oldKey) : id;
    const lacksValues = values?.includes(undefined) === true;
    const isMove = lacksValues && oldId !== id;
    // This row would overwrite values that another moved row still needs.
    if (isMove && left.has(id)) break;
    count++;
    if (isMove) left.add(oldId);
    const found = rows.get(oldId);
    const old = found && found.version <= version ? found.values : undefined;
    if (oldKey) {
      put(oldId, { record, version, key: oldKey, values: undefined }, false);
    }
    // Either the target has this change, or the source sends the whole row later.
    if (isPartial && !old) continue;
    const whole = lacksValues
      ? values!.map((value, n) =>
        value === undefined ? old?.[n] ?? null : value
      )
      : values as StoredRow["values"];
    const isMoved = isMove || lacksValues && moved.has(id);
    put(id, { record, version, key, values: whole }, isMoved);
  }
  const plan = { count, moved: [] as NewRow[], others: [] as NewRow[] };
  for (const [id, row] of written) {
    (moved.has(id) ? plan.moved : plan.others).push(row);
  }
  return plan;
}

/** No text of PostgreSQL has a zero byte. */
function idOf(key: Key): string {
  return key.join("\0");
}
