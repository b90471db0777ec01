/** Defines `sqlite`. */
import { dirname, normalize, resolve } from "node:path";
import { keepTextField, mirrorFields } from "../shared/mirror/options.ts";
import {
  type Connector,
  driverAt,
  type Spec,
} from "../shared/contract/definition.ts";
import type { Facts } from "../shared/contract/facts.ts";
import { nameOption } from "../shared/placeholders/name_option.ts";
import {
  flag,
  group,
  optional,
  required,
  text,
  type ValueOf,
} from "../shared/contract/option.ts";
import { pathOption } from "../shared/files/path_option.ts";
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

/** Records and bytes of a batch for `sqlite`, which flushes the disk for each. More go into the next batch. */
const sqliteBatchRecords = 10_000;
const sqliteBatchBytes = 4 * 1024 * 1024;

const path = required(
  pathOption(text(
    'must be the path of a file, such as "data/shop.db"',
    (path) => /[^/]$/.test(path) && !/^(:memory:$|file:)/.test(path),
  )),
  "The file of the database.",
);

const sinkOptions = group(
  {
    path,
    table: optional(
      nameOption(text()),
      "The table. It can have [placeholders](../connectors.md#placeholders): `orders_{{json.country}}`.",
      { unset: "required; for a mirror `{{schema}}_{{table}}`", readAs: "" },
    ),
    ...mirrorFields,
    keep_text: keepTextField("`numeric`, which keep the zeros of `1.50`"),
    ...rowFields,
    mixed_columns: optional(
      flag,
      "With `create`, a column that gets numbers and texts keeps both as they are. Otherwise it becomes text.",
      { unset: "`false`" },
    ),
    replace: replaceField,
    require_empty: requireEmptyField,
    aggregate: aggregateField,
  },
  (options) =>
    aggregateConflict(options) ?? tableConflict(options) ??
      replaceConflict(options),
);

const sourceOptions = group({
  path,
  ...queryFields,
  exclude: excludeField,
  mark_blobs: optional(
    flag,
    "Marks the hex text of each blob, so that a SQLite sink with `mixed_columns` can tell it from a text.",
    { unset: "`false`" },
  ),
}, selectConflict);

const lookupOptions = group({ path, query: queryField });

export type LookupOptions = ValueOf<typeof lookupOptions>;
export type SourceOptions = ValueOf<typeof sourceOptions>;
export type SinkOptions = ValueOf<typeof sinkOptions>;

export const sqliteSource: Spec<SourceOptions> = {
  options: sourceOptions,
  onGap: "continue",
  load: driverAt(new URL("./source.ts", import.meta.url)),
  facts: (options) => ({
    ...fileFacts(options),
    ...queryFacts(options, true),
    ...options.snapshot && { keepsBatches: true },
    input: queryInput(options, [resolve(options.path)]),
  }),
  words: queryWords,
};

export const sqliteSink: Spec<SinkOptions> = {
  options: sinkOptions,
  load: driverAt(new URL("./sink_driver.ts", import.meta.url)),
  loadMirror: driverAt(new URL("./mirror/store.ts", import.meta.url)),
  loadAggregate: driverAt(new URL("./aggregate.ts", import.meta.url)),
  facts: (options) => ({
    ...tableFacts(options, tableWords(options)),
    ...replaceFacts(options, resolve(options.path)),
    replacesBy: [],
    hasTransactions: true,
    ...fileFacts(options),
    batch: { maxRecords: sqliteBatchRecords, maxBytes: sqliteBatchBytes },
    takesBlocks: !options.mirror && !options.columns,
    ...aggregateFacts(options, tableWords(options)),
  }),
};

export const sqliteLookup: Spec<LookupOptions> = {
  options: lookupOptions,
  load: driverAt(new URL("./lookup.ts", import.meta.url)),
  facts: fileFacts,
};

export const sqlite: Connector = {
  name: "sqlite",
  summary:
    "Reads the result of a query from a SQLite file, writes rows, and looks them up.",
  source: sqliteSource,
  sink: sqliteSink,
  lookup: sqliteLookup,
  peek: { needs: "query" },
};

function tableWords({ table, path }: SinkOptions): string {
  return `the table "${table}" of "${normalize(path)}"`;
}

/** SQLite keeps its journal beside the file. */
function fileFacts({ path }: { readonly path: string }): Facts {
  const folder = dirname(path);
  return { uses: { paths: [folder, path] }, files: { folder, path } };
}
