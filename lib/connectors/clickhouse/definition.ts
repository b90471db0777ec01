/** Defines `clickhouse`. */
import {
  keepTextField,
  mirrorConflict,
  mirrorFields,
} from "../shared/mirror/options.ts";
import {
  type Connector,
  driverAt,
  type Spec,
} from "../shared/contract/definition.ts";
import { readsJson, recordFields } from "../shared/contract/field_option.ts";
import {
  basicLoginFields,
  clientConflict,
  clientFields,
  compressionField,
} from "../shared/http/http_options.ts";
import { nameOption } from "../shared/placeholders/name_option.ts";
import {
  flag,
  group,
  hostOf,
  mapping,
  optional,
  parsed,
  secret,
  text,
  type ValueOf,
} from "../shared/contract/option.ts";
import { bulkBatch } from "../shared/sink/bulk_batch.ts";
import { unknownFieldsField } from "../shared/sink/unknown_fields.ts";

const setting = parsed(
  "must be a text, a number, true or false",
  (value) => typeof value === "object" ? undefined : String(value),
  { kind: "scalar", takesFlag: true },
);

const options = group({
  ...clientFields({
    url: "The URL of the HTTP port.",
    headers: "Further headers of each request.",
  }),
  ...basicLoginFields,
  compression: compressionField("gzip", "zstd"),
  database: optional(text(), "The database of the table.", {
    default: "default",
  }),
  table: optional(
    nameOption(text()),
    "An existing table. It can have [placeholders](../connectors.md#placeholders): `orders_{{json.country}}`.",
    { unset: "required; for a mirror `{{schema}}_{{table}}`", readAs: "" },
  ),
  ...mirrorFields,
  keep_text: keepTextField(
    "`numeric` without a precision, and for each key that is no integer or UUID. They keep the spelling of the source",
  ),
  columns: optional(
    recordFields,
    "The value of each column: `{ total: json.order.total, at: event_time, body: text }`.",
    { unset: "the fields of the payload" },
  ),
  id_column: optional(
    text(),
    "A `String` column that gets the idempotency key.",
  ),
  unknown_fields: unknownFieldsField("a wait or a dead letter, by the source"),
  require_empty: optional(
    parsed(
      "must be false, because the sink cannot write all records or none",
      (value) => value === false ? value : undefined,
      flag.type,
    ),
    "Under `once`: `false` adds to a [target with data](../once.md#targets-that-have-data).",
    { unset: "refuses a run that would repeat or lack rows" },
  ),
  settings: secret(optional(
    mapping(setting),
    "Settings of the queries: `{ insert_quorum: 2 }`.",
    { readAs: new Map() },
  )),
}, (options) => {
  const { mirror, table, columns, id_column, unknown_fields } = options;
  const plain = { columns, id_column, unknown_fields };
  return clientConflict(options) ??
    mirrorConflict(options, ["table", table], plain) ??
    (mirror || table ? undefined : 'must have "table", or mirror: true');
});

export type ClickHouseOptions = ValueOf<typeof options>;

/** Without the option, the server's own setting in `settings` decides. */
export function ignoresUnknownFields(options: ClickHouseOptions): boolean {
  return options.unknown_fields
    ? options.unknown_fields === "ignore"
    : isOn(options, "input_format_skip_unknown_fields");
}

export function isOn({ settings }: ClickHouseOptions, name: string): boolean {
  return /^(1|true)$/i.test(settings.get(name) ?? "");
}

/** Names the entries of `settings` with which a record gets its ack, although the table may lack it. */
export function settingWarnings(options: ClickHouseOptions): readonly string[] {
  const isSet = (name: string) => options.settings.has(name);
  const early = [
    ...isOn(options, "async_insert") ? ["wait_for_async_insert"] : [],
    "insert_distributed_sync",
    "distributed_foreground_insert",
  ].filter((name) => isSet(name) && !isOn(options, name));
  const skipping = [
    "input_format_allow_errors_num",
    "input_format_allow_errors_ratio",
  ].filter((name) => Number(options.settings.get(name)) > 0);
  return [
    ...early.map((name) =>
      `With "${name}" off, the server answers before it has stored the rows, so a record can be lost after its ack: remove the setting`
    ),
    ...skipping.map((name) =>
      `With "${name}", the server drops bad rows, and they become no dead letters: remove the setting`
    ),
    ...isOn(options, "materialized_views_ignore_errors")
      ? [
        'With "materialized_views_ignore_errors", a view can lack rows after their ack: remove the setting',
      ]
      : [],
  ];
}

export const clickHouseSink: Spec<ClickHouseOptions> = {
  options,
  load: driverAt(new URL("./sink.ts", import.meta.url)),
  loadMirror: driverAt(new URL("./mirror/store.ts", import.meta.url)),
  facts: ({ url, table, mirror, columns, require_empty }) => ({
    uses: { hosts: [hostOf(url)] },
    needsJson: readsJson(columns),
    hasTypedColumns: readsJson(columns),
    // Each insert makes a part on the server's disk, so inserts must be few and large.
    batch: bulkBatch(1_000),
    ...!mirror && { appends: true, mayHaveData: require_empty === false },
    keyScope: mirror ? undefined : `the ClickHouse table "${table}"`,
  }),
};

export const clickhouse: Connector = {
  name: "clickhouse",
  summary: "Inserts rows into a ClickHouse table.",
  sink: clickHouseSink,
};
