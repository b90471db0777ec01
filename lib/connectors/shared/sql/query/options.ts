/** The options of a source that reads the result of a query, and the rules between them. */
import {
  cronRule,
  hasCronForm,
  isTimeZone,
  scheduleConflict,
  type ScheduleSettings,
  timeZoneRule,
} from "../../../../base/schedule_forms.ts";
import { Faults } from "../../../../core/topology/faults.ts";
import { plural, wordsBy } from "../../../../sdk/cursors/words.ts";
import type { Facts } from "../../contract/facts.ts";
import { keepValuesField, typesOption } from "../../files/types_option.ts";
import type { GivenTypes } from "../../formats/cells/given_types.ts";
import { hasParts } from "../../placeholders/table_patterns.ts";
import {
  duration,
  type Field,
  flag,
  integer,
  list,
  type Option,
  optional,
  parsed,
  text,
} from "../../contract/option.ts";
import { isOneSelect, parametersIn } from "../../lookup/lookup_query.ts";
import { queryOverlapMs, queryOverlapRows } from "./limits.ts";
import type { Input } from "../../contract/input.ts";

/** Pause between two passes of a source with `cursor` and without `every`. */
const queryEveryMs = 10_000;

export interface TypesOptions {
  readonly types?: GivenTypes | undefined;
  readonly keep_values?: boolean | undefined;
}

export interface QueryOptions extends TypesOptions {
  readonly query: string;
  readonly cursor: string | undefined;
  readonly key: readonly string[] | undefined;
  readonly every: number | undefined;
  readonly cron?: string | undefined;
  readonly time_zone?: string | undefined;
  readonly overlap: Overlap | undefined;
}

export type Overlap = { readonly ms: number } | { readonly rows: number };

export interface SnapshotOptions extends TypesOptions {
  readonly snapshot: readonly string[];
  readonly exclude: readonly string[] | undefined;
  readonly definitions?: boolean | undefined;
  readonly own_tables?: readonly string[] | undefined;
}

/** A source can have another mode, so `query` and `snapshot` may be missing. */
export type SelectOptions = GivenOptions & Pick<SnapshotOptions, "exclude">;

type GivenOptions = Omit<QueryOptions, "query"> & {
  readonly query: string | undefined;
  readonly snapshot: readonly string[] | undefined;
  readonly definitions: boolean | undefined;
  readonly own_tables?: readonly string[] | undefined;
};

const dayMs = 86_400_000;

const patterns = list(
  text(
    'must be a table, or a pattern such as "shop.*". A name with a space needs double quotes, as in SQL',
    (name) => hasParts(name, 1, 2, "exact"),
  ),
);

export const excludeField: Field<SnapshotOptions["exclude"]> = optional(
  patterns,
  "Tables to leave out of `snapshot`.",
);

const selectOption: Option<string> = text(
  'must be one "select" without parameters; $1 belongs to a stage with "lookup"',
  (query) =>
    isOneSelect(query) &&
    parametersIn(query).length === 0,
);

const overlap: Option<Overlap> = parsed(
  'must be a time up to 365 days such as "5m", or a number of rows up to 10000000',
  (value) => {
    const faults = new Faults();
    const found = typeof value === "number"
      ? { rows: integer(0, 10_000_000).read(value, "", faults) }
      : { ms: duration(0, 365 * dayMs).read(value, "", faults) };
    return faults.none ? found : undefined;
  },
  { kind: "scalar" },
);

export const queryFields: {
  readonly [Name in keyof Required<GivenOptions>]: Field<GivenOptions[Name]>;
} = {
  query: optional(
    selectOption,
    "A `select`. Each row of its result becomes a record.",
  ),
  snapshot: optional(
    patterns,
    "The [tables](query.md#many-tables) that `once` reads whole, in place of a `query`. `*` stands for any text.",
  ),
  own_tables: optional(
    patterns,
    "The child tables and the tables of extensions that get [a target of their own](query.md#many-tables) if `snapshot` matches them.",
  ),
  definitions: optional(
    flag,
    "With `snapshot`, the tables that a sink creates get the [types, constraints and indexes](../copy.md#definitions) of their source.",
    { unset: "`false`" },
  ),
  cursor: optional(
    text(),
    "A column of the result of `query` whose value grows with each change. The source then takes only new and changed rows.",
  ),
  key: optional(
    list(text()),
    "The columns that identify a row of `query`. They become the key of its record. `cursor` needs them.",
  ),
  every: optional(
    duration(10, 7 * dayMs),
    "How often a router runs `query`.",
    {
      unset: `\`${queryEveryMs / 1_000}s\` with \`cursor\`, else only once`,
    },
  ),
  cron: optional(
    text(cronRule, hasCronForm),
    "The [times](../schedules.md#cron) at which a router runs `query`, in place of `every`.",
  ),
  time_zone: optional(
    text(timeZoneRule, isTimeZone),
    "The time zone of `cron`, such as `Europe/Berlin`.",
    { unset: "`UTC`" },
  ),
  overlap: optional(
    overlap,
    "With `cursor`: how far the source reads back for rows that commit late: a time, or a number of rows.",
    {
      unset: `\`${
        queryOverlapMs / 60_000
      }m\` for a time, else \`${queryOverlapRows}\``,
    },
  ),
  types: optional(
    typesOption,
    "[Types](types.md#json-and-databases) for the columns of `query` or `snapshot`: `auto`, or such as `{ price: decimal }`.",
    { unset: "those of the database" },
  ),
  keep_values: keepValuesField,
};

/** Describes options that do not fit together. */
export function queryConflict(
  options: GivenOptions,
): string | undefined {
  const { query, cursor, key, overlap } = options;
  const given =
    (["cursor", "key", "every", "cron", "time_zone", "overlap"] as const)
      .find((name) => options[name] !== undefined);
  if (options.types && !selects(options)) {
    return 'has "types", which needs "query" or "snapshot"';
  }
  if (options.own_tables && !options.snapshot) {
    return 'has "own_tables", which needs "snapshot"';
  }
  return options.definitions && !options.snapshot
    ? 'has "definitions", which needs "snapshot"'
    : query === undefined
    ? given && `has "${given}", which needs "query"`
    : options.snapshot
    ? 'must have either "query" or "snapshot"'
    : cursor && !key
    ? 'has "cursor", which needs the columns that identify a row, such as key: [id]'
    : overlap && !cursor
    ? 'has "overlap", which needs "cursor"'
    : scheduleConflict(querySchedule(options));
}

export function querySchedule(
  { cursor, every, cron, time_zone }: Omit<QueryOptions, "query">,
): ScheduleSettings {
  const usualMs = cursor && !cron ? queryEveryMs : undefined;
  return { everyMs: every ?? usualMs, cron, timeZone: time_zone };
}

/** The same for a source that has no other mode. */
export function selectConflict(options: SelectOptions): string | undefined {
  return !selects(options)
    ? 'must have either "query" or "snapshot"'
    : options.exclude && !options.snapshot
    ? 'has "exclude", which needs "snapshot"'
    : queryConflict(options);
}

/** False for a source of changes. */
export function selects(options: object): boolean {
  const { query, snapshot }: Partial<SelectOptions> = options;
  return (query ?? snapshot) !== undefined;
}

/** `sendsBlocks` is true if the sessions of the database have `lines`. */
export function queryFacts(
  { cursor, every, cron, snapshot, key }: GivenOptions,
  sendsBlocks?: true,
): Facts {
  if (snapshot) {
    return {
      gives: "data",
      readsDatabase: "rows",
      describes: "tables",
      ...sendsBlocks && { sendsBlocks },
    };
  }
  const sendsRowsAgain = (cursor ?? every ?? cron) !== undefined;
  const describes = cursor ? undefined : "result";
  const sendsUpdates = !!cursor && !key?.includes(cursor);
  return {
    gives: "data",
    readsDatabase: sendsUpdates ? "changes" : "rows",
    sendsRowsAgain,
    ...sendsUpdates && { sendsUpdates },
    isScheduled: sendsRowsAgain,
    readsLatest: true,
    describes,
    lacksKeys: !key?.length,
  };
}

/** Undefined for a source that reads all rows again in any case. The first table stands for the query. */
export function queryInput(
  { query, cursor, every, cron }: GivenOptions,
  servers: readonly string[],
): Input | undefined {
  if (query === undefined || !cursor && (every ?? cron) !== undefined) {
    return undefined;
  }
  const [, table = "*"] =
    /\bfrom\s+(?:\w+\.)?(\w+)/.exec(query.toLowerCase().replace(/["`]/g, "")) ??
      [];
  return {
    servers,
    kind: "the query of",
    names: [table],
    selection: { query, cursor },
  };
}

const rowsOf = (count: string): string => plural(Number(count), "row");

/** A cursor value that is no time can be the key of a row, so the words leave it out. */
export const queryWords: (cursor: string) => string | undefined = wordsBy(
  [
    /^query:\w+:(\d+):\{"floor":"\\"(\d{4}-\d\d-\d\d[\d T:.Z+-]*)\\"/,
    (count, time) => `after ${rowsOf(count)}, with an overlap from ${time}`,
  ],
  [
    /^query:\w+:(\d+):\{"endedMs"/,
    (count) => `at the end of a result of ${rowsOf(count)}`,
  ],
  [/^query:\w+:(\d+):/, (count) => `after ${rowsOf(count)}`],
);
