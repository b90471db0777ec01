/** Defines `postgres`. */
import { crc32c } from "../../base/crc32c.ts";
import { faultOf } from "../shared/login/url_fault.ts";
import { mirrorFields } from "../shared/mirror/options.ts";
import { poolConnectionsMax } from "../shared/connection/limits.ts";
import type { StageName } from "../shared/contract/contract.ts";
import { wordsBy } from "../../sdk/cursors/words.ts";
import {
  type Connector,
  driverAt,
  type Spec,
} from "../shared/contract/definition.ts";
import type { Facts, Uses } from "../shared/contract/facts.ts";
import { tls } from "../shared/login/tls_option.ts";
import { nameOption } from "../shared/placeholders/name_option.ts";
import {
  hasParts,
  hasWildcard,
  matcherOf,
} from "../shared/placeholders/table_patterns.ts";
import {
  asAddress,
  checked,
  choice,
  flag,
  group,
  integer,
  list,
  optional,
  required,
  text,
  type ValueOf,
} from "../shared/contract/option.ts";
import { loopBy, serverAt } from "../shared/contract/data_location.ts";
import { hasReference } from "../shared/secrets/secret_references.ts";
import {
  aggregateConflict,
  aggregateFacts,
  aggregateField,
} from "../shared/sql/aggregate/options.ts";
import { queryField } from "../shared/sql/lookup_options.ts";
import { rowFields, tableConflict, tableFacts } from "../shared/sql/options.ts";
import {
  queryConflict,
  queryFacts,
  queryFields,
  queryInput,
  queryWords,
  selects,
} from "../shared/sql/query/options.ts";
import {
  replaceConflict,
  replaceFacts,
  replaceField,
  requireEmptyField,
} from "../shared/sql/replace/options.ts";
import { postgresConnections } from "./limits.ts";
import { addressOf, type LoginPlan, loginPlanOf } from "./login/login_plan.ts";
import { isSecretParameter } from "./login/parameters.ts";
import { fittingFacts } from "./mirror/fitting.ts";
import { targetFields } from "./mirror/options.ts";
import type { Input } from "../shared/contract/input.ts";

/** Records and bytes of a batch for the sink. Each batch waits for the server's disk. More go into the next batch. */
const postgresBatchRecords = 50_000;
const postgresBatchBytes = 8 * 1024 * 1024;
/** The same if blocks come. Their lines are about half as large, and several connections share them. */
const postgresBlockBatchBytes = 12 * 1024 * 1024;

const url = checked(text(), (url, path, faults) => {
  const fault = !hasReference(url) && faultOf(loginPlanOf, url);
  if (fault) faults.addDescription(path, fault);
});

const server = {
  url: required(
    asAddress(url, { isSecretParameter }),
    '`postgres://user:password@host:5432/database`, usually as `"${env:PG_URL}"`.',
  ),
  tls: optional(tls, "Requires TLS and verifies the server. `{}` is enough.", {
    unset: "by the URL's `sslmode`",
  }),
  max_connections: optional(
    integer(1, 1_000),
    "The size of the [pool](../connectors.md#connections) that stages with the same `url`, `tls` and size share.",
    {
      unset: `the URL's \`connection_limit\`, or ${poolConnectionsMax}`,
    },
  ),
};

const connections = optional(
  integer(1, 16),
  "The connections that read or write a large table at once. The stage uses fewer if the server or `max_connections` allows no more.",
  { unset: `\`${postgresConnections}\`` },
);

const sinkOptions = group(
  {
    ...server,
    connections,
    table: optional(
      nameOption(text()),
      "The table. It can have [placeholders](../connectors.md#placeholders): `orders_{{json.country}}`.",
      { unset: "required; for a mirror `{{schema}}.{{table}}`", readAs: "" },
    ),
    ...mirrorFields,
    ...targetFields,
    ...rowFields,
    remove_zero_bytes: optional(
      flag,
      "Removes the zero bytes of a text, which PostgreSQL cannot store. Otherwise its record is a dead letter.",
      { unset: "`false`" },
    ),
    replace: replaceField,
    require_empty: requireEmptyField,
    aggregate: aggregateField,
  },
  (options) =>
    aggregateConflict(options) ?? tableConflict(options) ??
      replaceConflict(options) ??
      unmetNeed(options, targetFields, "mirror") ??
      (options.mirror && !/^$|^[^.]+\..|\$\{/s.test(options.table)
        ? 'has a "table" without a schema: a mirror needs a template such as "copy.{{table}}"'
        : undefined),
);

const columnPatterns = list(
  text(
    'must name a table and a column, such as "users.password" or "*.*.secret"',
    (name) => hasParts(name, 2, 3),
  ),
);

/** The options that need `existing_rows`. */
const migrationFields = {
  include_columns: optional(
    columnPatterns,
    "New columns that are sent although they [look like excluded ones](../mirror.md#excluded-columns). It needs `existing_rows`.",
  ),
  renames: optional(
    choice("follow", "copy"),
    "With `copy`, a mirror treats a renamed table or column as a new one, and copies the table again. The old name stays at the target for its readers, but gets no changes.",
    { unset: "`follow`" },
  ),
  new_columns: optional(
    choice("fill", "copy"),
    "With `copy`, each new column makes a mirror copy its table again.",
    { unset: "`fill`" },
  ),
  old_partitions: optional(
    choice("remove", "keep"),
    "What a mirror does with the rows of a partition that is dropped or detached.",
    { unset: "`remove`" },
  ),
};

const sourceOptions = group(
  {
    ...server,
    connections,
    tables: optional(
      list(
        text(
          'must be a table, or a pattern such as "public.*"',
          (name) => name !== "" && (!hasWildcard(name) || hasParts(name, 1, 2)),
        ),
      ),
      "The source creates a publication for these tables. `*` stands for any text. The user must own them, and have `CREATE` on the database.",
    ),
    exclude: optional(
      list(
        text(
          'must be a table, or a pattern such as "public.tmp_*"',
          (name) => hasParts(name, 1, 2),
        ),
      ),
      "Tables to leave out of the patterns in `tables` or `snapshot`, and child tables or partitions whose changes cannot be read.",
    ),
    existing_rows: optional(
      flag,
      "Also copies the rows that the tables have, for a [mirror](../../tasks/mirror.md).",
      { default: false },
    ),
    exclude_columns: optional(
      columnPatterns,
      "Columns that no record has, as `table.column` or `schema.table.column`. It needs `existing_rows`.",
    ),
    ...migrationFields,
    publication: optional(
      text(),
      "An existing publication, which must be older than the slot. Set either `tables` or `publication`.",
    ),
    slot: optional(
      text(
        "must have 1 to 63 lower-case letters, digits and underscores",
        (text) => /^[a-z\d_]{1,63}$/.test(text),
      ),
      "The name of the replication slot. Set it if two clusters run the same pipeline on one server.",
      { unset: "`conveyor_PIPELINE_STAGE_…`" },
    ),
    ...queryFields,
  },
  (options) => {
    const {
      tables,
      publication,
      exclude,
      exclude_columns,
      existing_rows,
      slot,
    } = options;
    const ofChanges = Object.entries({
      tables,
      publication,
      exclude: !options.snapshot && exclude,
      exclude_columns,
      existing_rows,
      slot,
    }).find(([, value]) => value)?.[0];
    return unmetNeed(options, migrationFields, "existing_rows") ??
      queryConflict(options) ??
      (selects(options)
        ? ofChanges &&
          `has "${
            options.snapshot ? "snapshot" : "query"
          }" and "${ofChanges}", but a source reads either a query or changes`
        : (tables === undefined) === (publication === undefined)
        ? `must have either "tables" or "publication"${
          tables ? "" : ', or a "query"'
        }`
        : exclude && !tables
        ? 'has "exclude", which needs "tables"'
        : exclude_columns && !existing_rows
        ? 'has "exclude_columns", which needs existing_rows: true'
        : undefined);
  },
);

const lookupOptions = group({ ...server, query: queryField });

export type LookupOptions = ValueOf<typeof lookupOptions>;
export type SourceOptions = ValueOf<typeof sourceOptions>;
export type SinkOptions = ValueOf<typeof sinkOptions>;
export type ServerOptions =
  & Pick<SinkOptions, "url" | "tls">
  & Partial<Pick<SinkOptions, "max_connections" | "connections">>;

export const postgresSink: Spec<SinkOptions> = {
  options: sinkOptions,
  load: driverAt(new URL("./sink.ts", import.meta.url)),
  loadMirror: driverAt(new URL("./mirror/sink.ts", import.meta.url)),
  loadAggregate: driverAt(new URL("./sink/aggregate.ts", import.meta.url)),
  facts: (options) => {
    const { url, table, mirror } = options, maxRecords = postgresBatchRecords;
    const blockBatch = { maxRecords, maxBytes: postgresBlockBatchBytes };
    const words = `the table "${table.replace(/^public\./, "")}"`;
    return {
      ...tableFacts(options, words),
      ...replaceFacts(options, url),
      ...serverFacts(options),
      replacesBy: [],
      hasTransactions: true,
      ...fittingFacts(options),
      ...!mirror && { batch: { maxRecords, maxBytes: postgresBatchBytes } },
      takesBlocks: mirror || !options.columns && blockBatch,
      // A mirror asks the servers whether it is in a loop.
      writes: mirror ? undefined : { servers: databasesOf(url), name: table },
      ...aggregateFacts(options, words),
    };
  },
};

export const postgresSource: Spec<SourceOptions> = {
  options: sourceOptions,
  onGap: "continue",
  load: driverAt(new URL("./source.ts", import.meta.url)),
  facts: (options, stage) =>
    selects(options)
      ? {
        ...serverFacts(options),
        ...queryFacts(options, true),
        input: queryInput(options, databasesOf(options.url)),
      }
      : ({
        ...serverFacts(options),
        creates: `replication slot "${slotOf(options, stage)}"`,
        ifUnused: unusedSlotAdvice(slotOf(options, stage)),
        input: changesInput(options, stage),
        holdsLog: true,
        omitsValues: true,
        forgetsSettled: true,
        reads: {
          servers: databasesOf(options.url),
          loopWith: ({ name }) =>
            readsTable(options, name) && loopBy("table", name, false),
        },
        gives: "data",
        readsPart: 'reads changes, and not all rows. Give it a "query"',
        readsDatabase: "changes",
        feedsMirror: options.existing_rows,
        sendsBlocks: options.existing_rows,
        cannotGoBack: options.existing_rows
          ? undefined
          : "a replication slot forgets the changes that were delivered. To copy the rows of the tables, set existing_rows: true",
      }),
  words: (cursor) => queryWords(cursor) ?? slotWords(cursor),
};

const slotWords = wordsBy([
  /(?:^|\n)postgres:\d+:\d+:.*:(\w+)@(\d+):(\d+):\d+$/,
  (slot, commit, change) =>
    `${change === "0" ? "at" : "in the transaction that commits at"} LSN ${
      lsnText(BigInt(commit))
    } of slot ${slot}`,
]);

export const postgresLookup: Spec<LookupOptions> = {
  options: lookupOptions,
  load: driverAt(new URL("./lookup.ts", import.meta.url)),
  facts: serverFacts,
};

export const postgres: Connector = {
  name: "postgres",
  summary:
    "Reads the changes of PostgreSQL tables or the result of a query, writes rows, and looks them up.",
  libraries: ["postgres"],
  explanations: [{
    text: "The server has closed the connection. If that lasts, check the port",
    phrases: [/write CONNECTION_CLOSED/],
  }],
  source: postgresSource,
  sink: postgresSink,
  lookup: postgresLookup,
  peek: { needs: "query" },
};

/** The name of the slot. The checksum separates ids that differ only in case or punctuation. */
export function slotOf(
  { slot }: SourceOptions,
  { pipelineId, stageId }: StageName,
): string {
  const id = `${pipelineId}/${stageId}`;
  const readable = id.toLowerCase().replace(/[^a-z\d]/g, "_").slice(0, 45);
  const checksum = crc32c(new TextEncoder().encode(id)).toString(16);
  return slot ?? `conveyor_${readable}_${checksum}`;
}

export function unusedSlotAdvice(slot: string): string {
  return `It keeps all WAL, and its unread changes are lost when it is dropped. If nothing needs it, run: select pg_drop_replication_slot('${slot}')`;
}

function changesInput(options: SourceOptions, stage: StageName): Input {
  const { url, tables = ["*.*"], exclude, existing_rows } = options;
  const withSchema = (name: string) =>
    name.includes(".") ? name : `public.${name}`;
  return {
    servers: databasesOf(url),
    kind: "table",
    names: tables.map(withSchema),
    excluded: exclude?.map(withSchema),
    isLog: true,
    startsAtEnd: !existing_rows,
    keeper: `replication slot "${slotOf(options, stage)}"`,
  };
}

/** Undefined for a text that becomes a URL only with its secrets. */
function planOf(url: string): LoginPlan | undefined {
  return faultOf(loginPlanOf, url) ? undefined : loginPlanOf(url);
}

function serverFacts({ url, max_connections }: ServerOptions): Facts {
  const size = max_connections ?? planOf(url)?.known.connection_limit;
  const pool = size === undefined ? undefined : databasesOf(url).join();
  return { uses: uses(url), pool };
}

function uses(url: string): Uses {
  const { servers, files } = planOf(url) ?? {};
  if (!servers || !files) return { hosts: [url] };
  const paths = [...servers.flatMap(({ path }) => path ?? []), ...files];
  return {
    hosts: servers.filter(({ path }) => !path).map(addressOf),
    ...paths.length > 0 && { paths },
  };
}

/** A reference to a secret stands for itself. */
export function databasesOf(url: string): readonly string[] {
  const plan = planOf(url);
  return plan?.servers.map((server) =>
    `${serverAt(addressOf(server))}/${plan.database}`
  ) ?? [url.replace(/(?<=:\/\/).*@/, "")];
}

/** A name without a schema is usually in "public". */
function readsTable(
  { tables, exclude }: SourceOptions,
  table: string,
): boolean {
  const name = ["public", ...table.replaceAll('"', "").split(".")];
  return matcherOf(tables)(...name) && !matcherOf(exclude)(...name);
}

function lsnText(lsn: bigint): string {
  return [lsn >> 32n, lsn & 0xffff_ffffn]
    .map((half) => half.toString(16).toUpperCase()).join("/");
}

/** Names one of the `fields` that is set without the flag that it needs. */
function unmetNeed(
  options: Readonly<Record<string, unknown>>,
  fields: object,
  needed: string,
): string | undefined {
  const set = Object.keys(fields).find((name) => options[name]);
  return set && !options[needed]
    ? `has "${set}", which needs ${needed}: true`
    : undefined;
}
