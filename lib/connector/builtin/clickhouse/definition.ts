/** Defines `clickhouse`. */
import { type Connector, driverAt, type Spec } from "../../definition.ts";
import {
  choice,
  group,
  hostOf,
  mapping,
  optional,
  parsed,
  required,
  text,
  type ValueOf,
} from "../../option.ts";
import { bulkBatch } from "../../parts/bulk_batch.ts";
import {
  basicLoginFields,
  clientConflict,
  clientFields,
} from "../../parts/http_options.ts";
import { recordFields } from "../../parts/field_option.ts";

const setting = parsed(
  "must be a text, a number, true or false",
  (value) => typeof value === "object" ? undefined : String(value),
  { kind: "scalar" },
);

const options = group({
  ...clientFields({
    url: "The URL of the HTTP port.",
    headers: "Further headers of each request.",
  }),
  ...basicLoginFields,
  database: optional(text(), "The database of the table.", {
    default: "default",
  }),
  table: required(text(), "An existing table."),
  columns: optional(
    recordFields,
    "The value of each column: `{ total: json.order.total, at: event_time, body: text }`.",
    { unset: "the fields of the payload" },
  ),
  id_column: optional(
    text(),
    "A `String` column that gets the idempotency key.",
  ),
  unknown_fields: optional(
    choice("warn", "ignore", "dead_letter"),
    "What happens to a field without a column.",
    { unset: "`dead_letter`" },
  ),
  settings: optional(
    mapping(setting),
    "Settings of the queries: `{ insert_quorum: 2 }`.",
    { readAs: new Map() },
  ),
}, (options) => clientConflict(options));

export type ClickHouseOptions = ValueOf<typeof options>;

/** The setting is older than the option, so it still counts. */
export function unknownFieldsOf(
  options: ClickHouseOptions,
): NonNullable<ClickHouseOptions["unknown_fields"]> {
  const skips = isOn(options, "input_format_skip_unknown_fields");
  return options.unknown_fields ?? (skips ? "warn" : "dead_letter");
}

export function isOn({ settings }: ClickHouseOptions, name: string): boolean {
  return /^(1|true)$/i.test(settings.get(name) ?? "");
}

export const clickHouseSink: Spec<ClickHouseOptions> = {
  options,
  load: driverAt(new URL("./sink.ts", import.meta.url)),
  uses: ({ url }) => ({ hosts: [hostOf(url)] }),
  // Each insert makes a part on the server's disk, so inserts must be few and large.
  batch: () => bulkBatch(1_000),
  keyScope: ({ table }) => `the ClickHouse table "${table}"`,
};

export const clickhouse: Connector = {
  name: "clickhouse",
  summary: "Inserts rows into a ClickHouse table.",
  sink: clickHouseSink,
};
