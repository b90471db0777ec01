/** The option `aggregate` of the SQL sinks, and the rules between it and their other options. */
import { quote } from "../../../../base/errors.ts";
import { isTimeZone, timeZoneRule } from "../../../../base/schedule_forms.ts";
import type { Facts } from "../../contract/facts.ts";
import { recordField, recordFields } from "../../contract/field_option.ts";
import { hasPlaceholder } from "../../placeholders/template.ts";
import {
  choice,
  duration,
  type Field,
  group,
  list,
  mapping,
  type Option,
  optional,
  parsed,
  required,
  text,
  withShorthand,
} from "../../contract/option.ts";
import {
  fieldNamed,
  type RecordField,
} from "../../../../core/records/field.ts";
import { startOf } from "../definitions/names.ts";
import {
  aggregateBatchBytes,
  aggregateBatchRecords,
  ruleNameBytesMax,
} from "../limits.ts";
import type { ReplaceOptions } from "../replace/options.ts";

/** The longest `close_after`. A longer one is refused. */
const closeAfterMsMax = 36_500 * 86_400_000;

export interface Aggregate {
  readonly values: ReadonlyMap<string, Value>;
  readonly by: ReadonlyMap<string, RecordField> | undefined;
  readonly window: WindowOptions | undefined;
  readonly id: readonly RecordField[] | undefined;
}

export interface WindowOptions {
  /** A number of seconds, or a part of the calendar. */
  readonly size: number | "1d" | "1w" | "1mo";
  readonly time: RecordField;
  readonly unit: "s" | "ms" | "us" | "ns" | undefined;
  readonly zone: string;
  readonly close_after: number | undefined;
}

export interface Value {
  readonly kind: "count" | "sum" | "min" | "max" | "avg";
  /** Absent for the count of all records. */
  readonly field?: RecordField;
}

export interface AggregateOptions extends ReplaceOptions {
  readonly aggregate?: Aggregate | undefined;
}

const value: Option<Value> = parsed(
  'must be count, or count, sum, min, max or avg of a record part, such as sum(json.total). For distinct values, add their part to "by", and count the rows',
  (given) => {
    if (given === "count" || given === "count(*)") return { kind: "count" };
    const [, kind, part = ""] =
      /^(count|sum|min|max|avg)\( *(.*?) *\)$/.exec(`${given}`) ?? [];
    // `json.price * json.count` would be a path that no record has.
    const isFormula = /[^\w.-](json|metadata)\.|[*+/]\s*[\d.]+$|\)\s*[*+/-]/
      .test(part);
    const field = isFormula ? undefined : fieldNamed(part);
    return field && { kind: kind as Value["kind"], field };
  },
);

const size: Option<WindowOptions["size"]> = parsed(
  "must divide an hour, as 10s, 5m and 1h do, or be 1d, 1w or 1mo. For other windows, add up small ones in SQL",
  (given) => {
    if (given === "1d" || given === "1w" || given === "1mo") return given;
    const [, count, unit = ""] = /^(\d+)([smh])$/.exec(`${given}`) ?? [];
    const seconds = Number(count) * 60 ** "smh".indexOf(unit);
    return 3_600 % seconds === 0 ? seconds : undefined;
  },
);

const window: Option<WindowOptions> = group({
  size: required(
    size,
    "A divisor of an hour, such as `10s`, `5m` or `1h`, or else `1d`, `1w` or `1mo`.",
  ),
  time: required(recordField, "The time of an event, as ISO 8601."),
  unit: optional(
    choice("s", "ms", "us", "ns"),
    "The unit of a time that is a number since 1970.",
  ),
  zone: optional(
    // The first use of a zone loads the calendar's data.
    text(timeZoneRule, (zone) => zone === "UTC" || isTimeZone(zone)),
    "The time zone of all borders, and of times without an offset.",
    { default: "UTC" },
  ),
  close_after: optional(
    duration(1_000, closeAfterMsMax),
    "A record whose window ended longer ago becomes a dead letter. The ledger forgets such windows.",
    { unset: "never" },
  ),
});

const idParts = withShorthand(list(recordField), (part) => [part]);

/** A stored stage can lack `id`, and then counts by the idempotency key. */
const idField: Field<Aggregate["id"]> = required({
  type: idParts.type,
  read(value, path, faults) {
    if (value !== undefined) return idParts.read(value, path, faults);
    if (faults.isStored) return undefined;
    faults.addDescription(
      path,
      "is missing: name the parts that identify an event, such as json.id, so that an event that comes again does not count twice. " +
        'If no event can come again, or to keep a table that has counted without "id", set it to idempotency_key',
    );
  },
}, "The record parts that identify an event.");

export const aggregateField: Field<Aggregate | undefined> = optional(
  group({
    values: required(
      mapping(value),
      "For each column: `count`, or `count`, `sum`, `min`, `max` or `avg` of a record part.",
    ),
    by: optional(recordFields, "The columns that make a group."),
    window: optional(window, "Gives a group one row for each time window."),
    id: idField,
  }, (aggregate) => nameConflict(aggregate) ?? idConflict(aggregate)),
  "Keeps [totals](../../tasks/totals.md) in the table, in place of the records.",
);

function nameConflict({ by, values }: Aggregate): string | undefined {
  if (values.size === 0) return 'must have at least one name in "values"';
  const taken = new Set(["window_start", "window_end"]);
  for (const name of [...by?.keys() ?? [], ...values.keys()]) {
    const has = `has the column ${quote(name)}`, lower = name.toLowerCase();
    if (!/^[^\0]+$/.test(name) || startOf(name, ruleNameBytesMax) !== name) {
      return `${has}, but a name must have 1 to ${ruleNameBytesMax} bytes, and no zero byte`;
    }
    if (taken.has(lower) || lower.startsWith("_conveyor_")) {
      return `${has}, whose name is taken: choose another`;
    }
    taken.add(lower);
  }
}

function idConflict({ id }: Aggregate): string | undefined {
  if (id?.[1] && id.some(({ part }) => part === "idempotency_key")) {
    return 'has idempotency_key among several parts in "id", but it is unique alone: remove the others';
  }
  const passing = id?.find(({ part }) =>
    part === "sequence" || part === "ingestion_time"
  );
  return passing &&
    `has ${passing.part} in "id", which changes when a record is read again. Name a part of the event`;
}

/** Describes options that do not fit together. */
export function aggregateConflict(
  options: AggregateOptions & { readonly mirror?: boolean },
): string | undefined {
  if (!options.aggregate) return undefined;
  if (hasPlaceholder(options.table)) {
    return 'has "aggregate", so its "table" must have no placeholder. Add that part of the record to "by"';
  }
  const other = Object.entries({
    mirror: options.mirror,
    replace: options.replace,
    require_empty: options.require_empty,
    columns: options.columns,
    key: options.key,
    on_conflict: options.on_conflict !== "error",
    version: options.version,
    tombstones: options.tombstones === "delete",
    unknown_fields: options.unknown_fields === "dead_letter",
    remove_zero_bytes: options.remove_zero_bytes,
  }).find(([, isSet]) => isSet)?.[0];
  return other &&
    `has "${other}", which a sink with "aggregate" does not use: remove it`;
}

/** These facts replace those of a sink of rows. `table` names the table in messages. */
export function aggregateFacts(
  { aggregate }: AggregateOptions,
  table: string,
): Facts {
  if (!aggregate) return {};
  const { id, by, window } = aggregate;
  const readsKeys = id?.some(({ part }) => part === "idempotency_key") ?? true;
  return {
    totals: {
      hasId: id !== undefined,
      hasWindow: window !== undefined,
      forgets: window?.close_after !== undefined,
      keyParts: [...id ?? [], ...by?.values() ?? []].flatMap(({ part }) =>
        part ?? []
      ),
    },
    needsJson: fieldsOf(aggregate).some(({ jsonPath }) => jsonPath),
    keyScope: readsKeys ? table : undefined,
    onlyInserts: false,
    appends: false,
    takesBlocks: true,
    batch: { maxRecords: aggregateBatchRecords, maxBytes: aggregateBatchBytes },
  };
}

/** All parts of a record that the option names. */
function fieldsOf(
  { id, window, by, values }: Aggregate,
): readonly RecordField[] {
  return [
    ...id ?? [],
    window?.time,
    ...by?.values() ?? [],
    ...values.values().map(({ field }) => field),
  ].filter((field) => field !== undefined);
}
