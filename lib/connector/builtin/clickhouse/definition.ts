/** The options of `clickhouse`. */
import type { Spec } from "../../contract.ts";
import {
  group,
  hostOf,
  mapping,
  optional,
  parsed,
  text,
  type ValueOf,
} from "../../option.ts";
import { bulkBatch } from "../../parts/bulk_batch.ts";
import { clientConflict, clientFields } from "../../parts/http_options.ts";
import { loginFields } from "../../parts/login_option.ts";
import { recordFields } from "../record_field.ts";

const setting = parsed(
  "must be a text, a number, true or false",
  (value) => typeof value === "object" ? undefined : String(value),
);

const options = group({
  ...clientFields,
  ...loginFields,
  database: optional(text(), "default"),
  table: text(),
  columns: optional(recordFields),
  id_column: optional(text()),
  settings: optional(mapping(setting), new Map()),
}, (options) => clientConflict(options));

export type ClickHouseOptions = ValueOf<typeof options>;

export const clickHouseSink: Spec<ClickHouseOptions> = {
  options,
  uses: ({ url }) => ({ hosts: [hostOf(url)] }),
  // Each insert makes a part on the server's disk, so inserts must be few and large.
  batch: () => bulkBatch(1_000),
};
