/** Defines `mysql`. */
import {
  type Connector,
  driverAt,
  type Spec,
} from "../shared/contract/definition.ts";
import { nameOption } from "../shared/placeholders/name_option.ts";
import {
  type Group,
  group,
  list,
  optional,
  required,
  text,
  type ValueOf,
} from "../shared/contract/option.ts";
import {
  aggregateConflict,
  aggregateFacts,
  aggregateField,
} from "../shared/sql/aggregate/options.ts";
import { queryField } from "../shared/sql/lookup_options.ts";
import { rowFields, tableConflict, tableFacts } from "../shared/sql/options.ts";
import {
  excludeField,
  queryFacts,
  queryFields,
  queryInput,
  queryWords,
  selectConflict,
} from "../shared/sql/query/options.ts";
import {
  replaceConflict,
  replaceFacts,
  replaceField,
  requireEmptyField,
} from "../shared/sql/replace/options.ts";
import { placeOf, serverFacts, serverFields } from "./server_options.ts";
import {
  mysqlSource as changeSource,
  type SourceOptions as ChangeOptions,
} from "./source_definition.ts";

/** Records and bytes of a batch for the sink. More go into the next batch. */
const mysqlBatchRecords = 10_000;
const mysqlBatchBytes = 4 * 1024 * 1024;

const tableOptions = group(
  {
    ...serverFields,
    table: required(
      nameOption(text()),
      "The table, or `database.table`. It can have [placeholders](../connectors.md#placeholders): `orders_{{json.country}}`.",
    ),
    ...rowFields,
    replace: replaceField,
    require_empty: requireEmptyField,
    aggregate: aggregateField,
  },
  (options) => {
    const all = { ...options, mirror: false, replace_rows: false };
    return aggregateConflict(all) ?? tableConflict(all) ?? replaceConflict(all);
  },
);

const sinkOptions: typeof tableOptions = {
  ...tableOptions,
  read(value, path, faults) {
    if (!Object(value).mirror) return tableOptions.read(value, path, faults);
    faults.addDescription(
      `${path}.mirror`,
      'is not supported: MySQL cannot be the target of a mirror. For one table, set "table" and on_conflict: update',
    );
    return undefined!;
  },
};

const queryOptions = group({
  ...serverFields,
  ...queryFields,
  exclude: excludeField,
}, selectConflict);

const lookupOptions = group({ ...serverFields, query: queryField });

export type SinkOptions = ValueOf<typeof sinkOptions>;
export type QuerySourceOptions = ValueOf<typeof queryOptions>;
export type SourceOptions = QuerySourceOptions | ChangeOptions;
export type LookupOptions = ValueOf<typeof lookupOptions>;

export const mysqlSink: Spec<SinkOptions> = {
  options: sinkOptions,
  load: driverAt(new URL("./sink.ts", import.meta.url)),
  loadAggregate: driverAt(new URL("./sink/aggregate.ts", import.meta.url)),
  facts: (options) => ({
    ...tableFacts(options, `the table "${options.table}"`),
    ...serverFacts(options),
    ...replaceFacts(options, options.url),
    replacesBy: [],
    batch: { maxRecords: mysqlBatchRecords, maxBytes: mysqlBatchBytes },
    writes: { servers: [placeOf(options.url)], name: options.table },
    ...aggregateFacts(options, `the table "${options.table}"`),
  }),
};

/** With `query` or `snapshot` the source reads rows, and else changes. */
const sourceOptions: Group<SourceOptions> = {
  type: {
    ...changeSource.options.type,
    fields: {
      ...changeSource.options.type.fields,
      tables: optional(
        list(text()),
        changeSource.options.type.fields["tables"]!.help,
      ),
      ...queryFields,
    },
  },
  read: (value, path, faults) =>
    ("query" in Object(value) || "snapshot" in Object(value)
      ? queryOptions
      : changeSource.options).read(
        value,
        path,
        faults,
      ),
};

export const mysqlSource: Spec<SourceOptions> = {
  options: sourceOptions,
  onGap: "continue",
  load: driverAt(new URL("./source.ts", import.meta.url)),
  facts: (options, stage) =>
    "query" in options
      ? {
        ...serverFacts(options),
        ...queryFacts(options, true),
        input: queryInput(options, [placeOf(options.url)]),
      }
      : changeSource.facts!(options, stage),
  words: (cursor) => queryWords(cursor) ?? changeSource.words!(cursor),
};

export const mysqlLookup: Spec<LookupOptions> = {
  options: lookupOptions,
  load: driverAt(new URL("./lookup.ts", import.meta.url)),
  facts: serverFacts,
};

export const mysql: Connector = {
  name: "mysql",
  summary:
    "Reads the changes of MySQL and MariaDB tables or the result of a query, writes rows, and looks them up.",
  libraries: ["mysql2"],
  source: mysqlSource,
  sink: mysqlSink,
  lookup: mysqlLookup,
  peek: { needs: "query" },
};
