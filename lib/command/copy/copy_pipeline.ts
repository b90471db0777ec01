/** The pipeline that the addresses and the flags of `copy` stand for. */
import { notAccepted } from "../../base/errors.ts";
import type { Flags } from "../../cli/flags.ts";
import type { Address } from "../../connector/address.ts";
import { integerFlag } from "../integer_flag.ts";
import {
  givenOptions,
  type Options,
  readingOptions,
  setOptions,
} from "./given_options.ts";
import {
  listIn,
  mayBeSet,
  partsOf,
  sqlName,
  tableAfter,
} from "./table_names.ts";

export interface Copy {
  readonly source: Stage;
  readonly sink: Stage;
  readonly flattens: boolean;
  /** For a database: the parts of the target's name, which can be placeholders. */
  readonly table?: readonly string[];
}

export interface Stage {
  readonly name: string;
  readonly options: Options;
}

export const eachSchema = "{{metadata.schema}}",
  eachTable = "{{metadata.table}}";

const flatten = `export default (record) => {
  const row = Object.create(null);
  let isNested = false;
  const add = (object, start) => {
    for (const [key, value] of Object.entries(object)) {
      const name = start + key;
      if (isObject(value) && Object.keys(value).length > 0) {
        isNested = true;
        add(value, name + "__");
      } else if (name in row) throw new Error(\`two fields become "\${name}"\`);
      else row[name] = value;
    }
  };
  if (isObject(record.json)) add(record.json, "");
  return isNested ? { ...record, json: row } : record;
};
const isObject = (value) =>
  typeof value === "object" && value !== null && !Array.isArray(value);
`;

export function copyOf(from: Address, to: Address, flags: Flags): Copy {
  if (typeof to.sink === "string") throw notAccepted("TO", to.sink);
  checkFlags(from, to, flags);
  const table = to.database && targetTable(from, to, flags);
  if (overlap(from, to) && !isOtherTable(from, table, flags)) {
    throw notAccepted(
      "TO",
      from.database && to.database
        ? "it is the same as FROM. Name another table with --into"
        : "it is the same as FROM, or one of them contains the other",
    );
  }
  const sink = table ? tableSink(to, table, flags) : fileSink(to, flags);
  return {
    source: {
      name: from.connector,
      options: {
        ...connectionsAt(from, flags),
        ...sourceOptions(from, to, flags),
        ...setOptions(from, flags, !to.database),
      },
    },
    sink: {
      name: to.sinkConnector ?? to.connector,
      options: {
        ...sink,
        ...connectionsAt(to, flags),
        ...to.place !== "-" && earlierData(flags),
        ...givenOptions(flags, "write"),
      },
    },
    flattens: flags.isSet("flatten"),
    ...table && { table },
  };
}

/** The form of a pipeline's file. */
export function pipelineOf({ source, sink, flattens }: Copy): object {
  const stages = [
    { id: "read", connector: { [source.name]: source.options } },
    ...flattens ? [{ id: "flatten", function: flatten }] : [],
    { id: "write", connector: { [sink.name]: sink.options } },
  ];
  const edges = [stages.map(({ id }) => id).join(" -> ")];
  return { id: "copy", stages, edges };
}

function connectionsAt({ database }: Address, flags: Flags): Options {
  const connections = integerFlag(flags, "connections", 1, 16);
  return connections && database?.hasConnections ? { connections } : {};
}

/** What happens to the data that the target has. */
function earlierData(flags: Flags): Options {
  if (flags.isSet("replace")) return { replace: true };
  const adds = flags.isSet("append") || ["key", "replay"].some(flags.text);
  return { require_empty: !adds, ...adds && { keep_types: true } };
}

export type TargetKind = "database" | "typed file" | "text";

export function kindOf(to: Address, flags: Flags): TargetKind {
  if (to.database) return "database";
  const format = to.lacksFormat ? flags.text("format") : to.place;
  return /\b(parquet|avro)$/i.test(format ?? "") ? "typed file" : "text";
}

/** A target without types holds the values of JSON and SQLite as they are. */
function keepsValues(from: Address, to: Address, flags: Flags): boolean {
  const hasValues = from.hasLooseTypes ||
    from.hasFiles && !/\.([ct]sv|xlsx|parquet|avro)$/i.test(from.place);
  return !!hasValues && kindOf(to, flags) === "text" &&
    flags.texts("types").length === 0;
}

function checkFlags(from: Address, to: Address, flags: Flags): void {
  const has = (name: string) =>
    flags.isSet(name) || flags.texts(name).length > 0;
  const hasTables = from.database || mayBeSet(from);
  const rules: [flag: string, isBroken: unknown, reason: string][] = [
    ["data-dir", true, "copy keeps no state. Give the file of --print to once"],
    ["replace", has("append"), "it does not go with --append"],
    [
      "tables",
      has("table") || has("query"),
      "it does not go with --table or --query",
    ],
    [
      "tables",
      !hasTables,
      "FROM is no database, folder, workbook or JSON document",
    ],
    [
      "tables",
      !to.database && !to.sinkOfTables,
      "TO must be a database, or a folder that ends with /",
    ],
    ["query", !from.database, "FROM is no database"],
    [
      "table",
      !to.database && (!hasTables || has("query")),
      "TO is no database",
    ],
    [
      "append",
      !to.database && "key" in Object(to.sink),
      "an object cannot grow, but a folder can",
    ],
    ["key", !to.database, "TO is no database"],
    ["into", !to.database, "TO is no database"],
    [
      "connections",
      !from.database?.hasConnections && !to.database?.hasConnections,
      "neither FROM nor TO can use several connections",
    ],
  ];
  for (const [flag, isBroken, reason] of rules) {
    if (has(flag) && isBroken) throw notAccepted(`--${flag}`, reason);
  }
  if (from.database && !["table", "tables", "query"].some(has)) {
    throw notAccepted(
      "FROM",
      "a database needs --table NAME, --tables '*' or --query SQL. \"conveyor peek\" lists its tables",
    );
  }
}

/** A run that reads its own output would double it, or replace its input. */
function overlap(
  { place: from, matches }: Address,
  { place: to }: Address,
): boolean {
  return from !== "-" &&
    (from === to || matches?.(to) ||
      to.startsWith(`${from}/`) || from.startsWith(`${to}/`));
}

function isOtherTable(
  from: Address,
  table: readonly string[] | undefined,
  flags: Flags,
): boolean {
  if (!from.database || !table) return false;
  const into = flags.text("into");
  return flags.text("query") !== undefined ||
    into !== undefined && into !== flags.text("table");
}

function sourceOptions(from: Address, to: Address, flags: Flags): Options {
  const query = flags.text("query"), table = flags.text("table");
  const rows = from.database && (query ? { query } : {
    snapshot: table
      ? [sqlName(partsOf(table, from.database))]
      : flags.texts("tables").flatMap(listIn),
    ...to.database && !flags.isSet("flatten") && { definitions: true },
  });
  // If the target has no format by its name, `--format` is for the target.
  const text = (name: string) =>
    name === "format" && to.lacksFormat ? undefined : flags.text(name);
  return {
    ...from.source,
    ...rows,
    ...keepsValues(from, to, flags) && { keep_values: true },
    // The function comes too late for `types`. It gets the other formats, and refuses two fields with one name.
    ...from.hasFiles && flags.isSet("flatten") && { flatten: true },
    ...readingOptions({ ...flags, text }, from),
  };
}

function targetTable(from: Address, to: Address, flags: Flags): string[] {
  const database = to.database!, into = flags.text("into");
  const patterns = flags.texts("tables"), given = flags.text("table");
  const keepsSchema = database.schemas === "kept" &&
    !!from.database && from.database.schemas !== "none";
  if (patterns.length > 0) {
    const hasSchema = keepsSchema &&
      patterns.some((each) => each.includes("."));
    return [into ?? (hasSchema ? eachSchema : []), eachTable].flat();
  }
  if (!into && given && from.database && !flags.text("query")) {
    return partsOf(given, from.database).slice(keepsSchema ? 0 : -1);
  }
  const name = into ?? given ?? tableAfter(from.name ?? "");
  if (name) return partsOf(name, database);
  throw notAccepted("TO", "a database needs --table NAME");
}

function tableSink(
  to: Address,
  parts: readonly string[],
  flags: Flags,
): Options {
  const { schemas, quoted } = to.database!;
  const key = flags.texts("key").flatMap((each) => each.split(/, */));
  return {
    ...to.sink as object,
    table: schemas === "none" ? parts.join(".") : sqlName(parts, quoted),
    create: true,
    ...key.length > 0 && { key, on_conflict: "update" },
  };
}

function fileSink(to: Address, flags: Flags): Options {
  const sink = to.sink as object;
  if (!to.lacksFormat) return { ...sink };
  const isOneFile = to.place !== "-" && !to.sinkOfTables;
  const format = flags.text("format") ?? (isOneFile ? undefined : "jsonl");
  if (format === undefined) {
    throw notAccepted(
      "TO",
      "its name has no known ending. Use .db, .csv, .tsv, .jsonl or .parquet, add --format, or end a folder with /",
    );
  }
  return {
    ...flags.texts("tables").length > 0
      ? to.sinkOfTables!(eachTable, format)
      : sink,
    format,
  };
}
