/** Finds the columns that `create: true` adds for a batch: their names, and then their types. */
import type { BatchView } from "../../../core/records/batch_view.ts";
import { viewOfRecords } from "../../../core/records/record_view.ts";
import { fieldJson, fieldNamed } from "../../../core/records/field.ts";
import {
  JsonFlag,
  JsonParts,
  scanJson,
} from "../../../core/records/json/json_scan.ts";
import { quote } from "../../../base/errors.ts";
import { type DataType, unknownType } from "../column_types/data_type.ts";
import { type NameRules, newColumnName } from "./column_names.ts";
import { createdColumnsMax } from "./limits.ts";
import type { TableOptions } from "./options.ts";
import { exact } from "./precision.ts";
import {
  type Catalog,
  namedColumns,
  type StoredColumn,
  tableMisfit,
} from "./table.ts";

/** The field of each new column, by the name of the column. */
export type NewNames = ReadonlyMap<string, string>;

/**
 * The columns of a new table. Empty if no record has a field, or if none has a column of the key, which may be
 * mistyped. An empty batch has the fields of `atSource`.
 */
export function firstNames(
  batch: BatchView,
  options: TableOptions,
  rules: NameRules,
  atSource: DataType = unknownType,
): NewNames {
  const named = namedColumns(options), names = new Map<string, string>();
  if (options.columns) {
    const hasRow = batch.count === 0 || hasValue(batch, options.columns);
    return new Map(hasRow ? named.map((name) => [name, name]) : []);
  }
  const seen = new Set<string>();
  const { fields, rivals } = fieldsOf(
    batch.count > 0 ? batch : sampleOf(atSource),
  );
  for (const field of fields) {
    // A field that differs from an earlier name only in case goes to that column.
    const folded = field.toLowerCase(), hasRival = rivals.has(folded);
    if (seen.has(folded) && !hasRival) continue;
    seen.add(folded);
    const own = named.find((each) =>
      hasRival ? each === field : each.toLowerCase() === folded
    );
    const others = [...new Set([...names.keys(), ...named])];
    const plain = newColumnName(field, [], rules)!;
    // A field keeps its own name, also if an earlier field could get that name.
    const isTaken = plain !== field && fields.has(plain);
    const name = own ??
      (named.includes(plain) && !isTaken ? plain : undefined) ??
      newColumnName(field, isTaken ? [...others, plain] : others, rules);
    if (name !== undefined) names.set(name, own ?? field);
  }
  const lacksKey = options.key?.some((name) => !names.has(name));
  if (names.size === 0 || lacksKey && batch.count > 0) return new Map();
  for (const name of named) if (!names.has(name)) names.set(name, name);
  return names;
}

/** The columns for further fields. A field that can get none is left out. */
export function furtherNames(
  fields: Iterable<string>,
  { names: stored }: Pick<Catalog, "names">,
  rules: NameRules,
): NewNames {
  const names = new Map<string, string>(), all = [...stored];
  for (const field of fields) {
    const name = !stored.includes(field) && newColumnName(field, all, rules);
    if (!name) continue;
    names.set(name, field);
    all.push(name);
  }
  return names;
}

/** The table with new columns that take any value as it is. `Rows` finds their values with it. */
export function draftOf(
  catalog: Catalog | undefined,
  names: NewNames,
  key: readonly string[],
): Catalog {
  const { columns, ...rest } = catalog ?? {
    name: "",
    version: "",
    names: [],
    columns: [],
    isTyped: false,
    keys: [{ columns: key, isPlain: true, matchesNulls: false }],
  };
  const added = [...names.keys()];
  return {
    ...rest,
    names: [...rest.names, ...added],
    columns: [
      ...columns,
      ...added.map((name) => draftColumn(name, key.includes(name))),
    ],
  };
}

/** The key of a new table. Throws FailedPrecondition if the options do not show it. */
export function primaryKeyOf(options: TableOptions): readonly string[] {
  const { key, columns, on_conflict } = options;
  const unwritten = columns &&
    namedColumns(options).find((name) => !columns.has(name));
  if (unwritten) {
    throw tableMisfit(options, `"columns" lacks ${quote(unwritten)}`);
  }
  if (key || on_conflict === "error") return key ?? [];
  for (const [name, field] of columns ?? []) {
    if (field === fieldNamed("idempotency_key")) return [name];
  }
  throw tableMisfit(
    options,
    `it does not exist, and on_conflict: ${on_conflict} needs a unique key. ${
      options.sourceKey
        ? 'Its source has no primary key: name it in "exclude", or use "replace"'
        : 'Name its columns in "key"'
    }`,
  );
}

/**
 * The fields of the payloads, in the order in which they appear. `rivals` has the names in lower case that
 * one record has in several spellings.
 */
function fieldsOf(
  batch: BatchView,
): { fields: ReadonlySet<string>; rivals: ReadonlySet<string> } {
  const fields = new Set<string>(), rivals = new Set<string>();
  const parts = new JsonParts(), { starts, ends } = batch.payloads;
  for (let i = 0, layout; i < batch.count; i++) {
    const flags = scanJson(batch.view, starts[i]!, ends[i]!, parts);
    if (!(flags & JsonFlag.Object) || layout && parts.layout === layout) {
      continue;
    }
    layout = parts.layout;
    const spellings = new Map<string, string>();
    for (let k = 0; k < parts.count; k++) {
      const start = parts.nameStarts[k]! - 1, end = parts.nameEnds[k]! + 1;
      const name = fieldJson(batch, start, end) as string;
      if (fields.size < createdColumnsMax) fields.add(name);
      else if (!fields.has(name)) continue;
      const folded = name.toLowerCase();
      if ((spellings.get(folded) ?? name) !== name) rivals.add(folded);
      spellings.set(folded, name);
    }
  }
  return { fields, rivals };
}

function sampleOf(type: DataType): BatchView {
  const names = type.kind === "object" ? type.fields.map(([name]) => name) : [];
  const members = names.map((name) => `${JSON.stringify(name)}:null`);
  return viewOfRecords([{ payload: new TextEncoder().encode(`{${members}}`) }]);
}

function hasValue(
  batch: BatchView,
  columns: NonNullable<TableOptions["columns"]>,
): boolean {
  for (let i = 0; i < batch.count; i++) {
    for (const field of columns.values()) {
      try {
        if (field(batch, i) !== undefined) return true;
      } catch {
        // `Rows` refuses this record.
      }
    }
  }
  return false;
}

function draftColumn(name: string, isNotNull: boolean): StoredColumn {
  return {
    name,
    type: "",
    isArray: false,
    isText: false,
    isTime: false,
    dropsOffset: false,
    keepsSpelling: true,
    emptyIsNull: false,
    precision: exact,
    chosen: undefined,
    madeFor: undefined,
    hasDefault: false,
    hasFixedDefault: false,
    hasTrigger: false,
    isNotNull,
    isRequired: false,
    isIdentity: false,
    isAlwaysIdentity: false,
  };
}
