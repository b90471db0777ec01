/** The flags that several commands have. */
import type { Flag } from "../arguments/flags.ts";

/** Each has the name of an option of a source of files. */
export const formatFlags: readonly Flag[] = [
  {
    name: "format",
    value: "FORMAT",
    help: "json, jsonl, csv, tsv, text, avro, parquet, xlsx or whole",
  },
  { name: "encoding", value: "NAME", help: "encoding, if not UTF-8" },
  {
    name: "delimiter",
    value: "CHAR",
    help: "delimiter of csv (default: by the header)",
  },
  { name: "skip-lines", value: "N", help: "ignore the first N lines" },
  {
    name: "columns",
    value: "A,B",
    help: "names for csv or tsv without a header",
  },
  {
    name: "records-at",
    value: "PATH",
    help: "array of records inside a JSON document",
  },
  { name: "sheet", value: "NAME", help: "sheet of a workbook; * for all" },
];

/** For `copy` and `peek`. */
export const addressFlags: readonly Flag[] = [
  { name: "table", value: "NAME", help: "the table of a database or of a set" },
  {
    name: "tables",
    value: "A,B",
    repeated: true,
    help: "these tables, sheets, files or arrays, such as '*' or 'shop.*'",
  },
  { name: "query", value: "SQL", help: "read the result of this select" },
  ...formatFlags,
  {
    name: "types",
    value: "YAML",
    repeated: true,
    help: "types of columns, such as 'zip: text' (default: auto)",
  },
  {
    name: "header",
    value: "LINE",
    repeated: true,
    help: "header for a URL, as 'Authorization: Bearer TOKEN'",
  },
  {
    name: "read",
    value: "YAML",
    repeated: true,
    help: "any option of the source, as 'NAME: VALUE'",
  },
];

export const inputFlags: readonly Flag[] = [
  ...formatFlags,
  {
    name: "types",
    value: "YAML",
    repeated: true,
    help: "types of cells: auto, text, or such as 'zip: text'",
  },
  { name: "type", value: "TYPE", help: "type of the records" },
  {
    name: "key",
    value: "FIELD",
    help: "key of each record: json.PATH or text",
  },
  {
    name: "metadata",
    value: "NAME=VALUE",
    repeated: true,
    help: "metadata of the records",
  },
];

export const jsonFlag: Flag = {
  name: "json",
  help: "print one JSON object for each record",
};

export const pipelineFlag: Flag = {
  name: "pipeline",
  value: "ID",
  help: "the pipeline, if the file has several",
};

export const partition: Flag = {
  name: "partition",
  value: "P",
  help: "only this partition of the source",
};

export const wait: Flag = {
  name: "wait",
  value: "TIME",
  help: "how long a server may stay away (default: 1m)",
};

export const fromSource: Flag = {
  name: "from-source",
  help: "send the source's record through all stages again",
};

export const forceReplay: Flag = {
  name: "force",
  help: "replay even if that may overwrite newer data",
};

export const where: Flag = {
  name: "where",
  value: "CEL",
  help: "only records that match, such as 'record.json.id == 7'",
};

export const sourceFlag: Flag = {
  name: "source",
  value: "STAGE",
  help: "the source stage, if there are several",
};

export const serviceFlag: Flag = {
  name: "service",
  value: "NAME=URL",
  repeated: true,
  help: "call this service, or the service of this stage, at URL",
};
