/** Bugs in the way of JSON through blocks of payloads. */
import type { Mutant } from "./mutant.ts";

const records = "lib/connectors/shared/files/file_records.ts";
const columns = "lib/connectors/shared/formats/parquet/payload_columns.ts";
const source = { job: "lib/connectors/shared/formats/json_blocks" };
const parquet = {
  job: "lib/connectors/shared/formats/parquet/block_file",
  filter: "of JSON",
};

export const jsonBlockMutants: readonly Mutant[] = [{
  name: "JSON blocks: an unreadable line joins a block",
  edits: [{
    file: records,
    from: "mayBeLine && fault === undefined",
    to: "mayBeLine",
  }],
  ...source,
}, {
  name: "JSON blocks: types use the positions from before flatten",
  edits: [{ file: records, from: "members = undefined;", to: "" }],
  ...source,
}, {
  name: "JSON blocks: a sink gets payloads as the lines of COPY",
  edits: [{
    file: "lib/core/records/blocks/block_batch.ts",
    from: "parts.every(hasColumns)",
    to: "true",
  }],
  job: "lib/core/records/blocks/block_batch",
}, {
  name: "JSON blocks: a repeated key shifts a column of Parquet",
  edits: [{ file: columns, from: "field.filled > before", to: "false" }],
  ...parquet,
}, {
  name: "JSON blocks: a value moves up into a row that lacks its key",
  edits: [{ file: columns, from: "field.filled < before", to: "false" }],
  ...parquet,
}, {
  name: "JSON blocks: two low surrogates count as a pair",
  edits: [{
    file: "lib/core/records/json/valid_json.ts",
    from: "unit >= 0xdc00 || ",
    to: "",
  }],
  job: "lib/core/records/json/valid_json",
}, {
  name: "JSON blocks: a late key joins pages of two codecs",
  edits: [{
    file: "lib/connectors/shared/formats/parquet/field_widener.ts",
    from: "codecNames[column[4]] === style.compression",
    to: "true",
  }],
  job: "lib/connectors/shared/formats/parquet/field_widener",
}, {
  name: "JSON blocks: a smaller batch chooses the types",
  edits: [{
    file: "lib/pipelines/plan/block_paths.ts",
    from: " && !keepsBatches(fromStage)",
    to: "",
  }],
  job: "lib/pipelines/plan/block_paths",
}];
