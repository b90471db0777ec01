/** The pipeline that the addresses and the options of `copy` stand for. */
import { type ConveyorError, notAccepted } from "../../../base/errors.ts";
import { worded } from "../../../base/option_words.ts";
import type {
  Address,
  Database,
} from "../../../connectors/shared/contract/address.ts";
import type { CopyOptions } from "./copy.ts";
import {
  listOf,
  type Options,
  readingOptions,
  setOptions,
} from "./source_options.ts";
import { mayBeSet, partsOf, sqlName, tableAfter } from "./table_names.ts";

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

export function copyOf(from: Address, to: Address, given: CopyOptions): Copy {
  if (typeof to.sink === "string") throw refusal("TO", to.sink);
  checkOptions(from, to, given);
  const table = to.database && targetTable(from, to, given);
  if (overlap(from, to) && !isOtherTable(from, table, given)) {
    throw refusal(
      "TO",
      from.database && to.database
        ? "it is the same as FROM. Name another table with --into"
        : "it is the same as FROM, or one of them contains the other",
    );
  }
  const sink = table ? tableSink(to, table, given) : fileSink(to, given);
  const mixesValues = keepsLooseValues(from, to, given);
  return {
    source: {
      name: from.connector,
      options: {
        ...connectionsAt(from, given),
        ...mixesValues && { mark_blobs: true },
        ...sourceOptions(from, to, given),
        ...setOptions(from, given, !to.database),
      },
    },
    sink: {
      name: to.sinkConnector ?? to.connector,
      options: {
        ...sink,
        ...connectionsAt(to, given),
        ...to.place !== "-" &&
          earlierData(given, !keepsLooseValues(from, to, given)),
        ...mixesValues &&
          { mixed_columns: true },
        ...given.write,
      },
    },
    flattens: !!given.flatten,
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

function refusal(argument: string, reason: string): ConveyorError {
  return notAccepted(worded(argument).replaceAll('"', ""), worded(reason));
}

function connectionsAt(
  { database }: Address,
  { connections }: CopyOptions,
): Options {
  return connections && database?.hasConnections ? { connections } : {};
}

/** What happens to the data that the target has. */
function earlierData(given: CopyOptions, keepsTypes: boolean): Options {
  if (given.replace) return { replace: true };
  const adds = !!(given.append || given.key || given.replay);
  return {
    require_empty: !adds,
    ...adds && keepsTypes && { keep_types: true },
  };
}

export type TargetKind = "database" | "typed file" | "text";

export function kindOf(to: Address, given: CopyOptions): TargetKind {
  if (to.database) return "database";
  const format = to.lacksFormat ? given.format : to.place;
  return /\b(parquet|avro)$/i.test(format ?? "") ? "typed file" : "text";
}

/** One SQLite file holds each value of another, so no value is judged or refused. */
function keepsLooseValues(
  from: Address,
  to: Address,
  given: CopyOptions,
): boolean {
  const asksForAuto = given.types === "auto" ||
    given.read?.keep_values === false;
  return !!from.hasLooseTypes && !!to.hasLooseTypes && !asksForAuto;
}

/** A target without types holds the values of JSON and SQLite as they are. */
function keepsValues(from: Address, to: Address, given: CopyOptions): boolean {
  if (keepsLooseValues(from, to, given)) return true;
  const hasValues = from.hasLooseTypes ||
    from.hasFiles && !/\.([ct]sv|xlsx|parquet|avro)$/i.test(from.place);
  return !!hasValues && kindOf(to, given) === "text" &&
    given.types === undefined;
}

function checkOptions(from: Address, to: Address, given: CopyOptions): void {
  const has = (name: keyof CopyOptions) => (given[name] ?? false) !== false;
  const hasTables = from.database || mayBeSet(from);
  const rules: [name: keyof CopyOptions, isBroken: unknown, reason: string][] =
    [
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
  for (const [name, isBroken, reason] of rules) {
    if (has(name) && isBroken) throw refusal(`--${name}`, reason);
  }
  if (from.database && !(has("table") || has("tables") || has("query"))) {
    throw refusal(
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
  given: CopyOptions,
): boolean {
  if (!from.database || !table) return false;
  const into = given.into;
  return given.query !== undefined ||
    into !== undefined && into !== given.table;
}

function sourceOptions(
  from: Address,
  to: Address,
  given: CopyOptions,
): Options {
  const { query, table } = given;
  const rows = from.database && (query ? { query } : {
    snapshot: table
      ? [sqlName(partsOf(table, from.database))]
      : listOf(given.tables),
    ...to.database && !given.flatten && { definitions: true },
  });
  // If the target has no format by its name, `--format` is for the target.
  const format = to.lacksFormat ? undefined : given.format;
  return {
    ...from.source,
    ...rows,
    ...keepsValues(from, to, given) && { keep_values: true },
    // The function comes too late for `types`. It gets the other formats, and refuses two fields with one name.
    ...from.hasFiles && given.flatten && { flatten: true },
    ...readingOptions({ ...given, format }, from),
  };
}

function targetTable(from: Address, to: Address, given: CopyOptions): string[] {
  const database = to.database!, into = given.into;
  const patterns = listOf(given.tables), { table } = given;
  const keepsSchema = database.schemas === "kept" &&
    !!from.database && from.database.schemas !== "none";
  if (given.tables) {
    const hasSchema = keepsSchema &&
      patterns.some((each) => each.includes("."));
    return [into ?? (hasSchema ? eachSchema : []), eachTable].flat();
  }
  if (!into && table && from.database && !given.query) {
    return partsOf(table, from.database).slice(keepsSchema ? 0 : -1);
  }
  const name = into ?? table ??
    (tableAfter(from.name ?? "") || tableAfter(from.formerName ?? ""));
  if (name) return partsOf(name, database);
  throw refusal("TO", "a database needs --table NAME");
}

function tableSink(
  to: Address,
  parts: readonly string[],
  given: CopyOptions,
): Options {
  const key = listOf(given.key);
  return {
    ...to.sink as object,
    table: tableOption(to.database!, parts),
    create: true,
    ...key.length > 0 && { key, on_conflict: "update" },
  };
}

export function tableOption(
  { schemas, quoted }: Database,
  parts: readonly string[],
): string {
  return schemas === "none" ? parts.join(".") : sqlName(parts, quoted);
}

function fileSink(to: Address, given: CopyOptions): Options {
  const sink = to.sink as object;
  if (!to.lacksFormat) return { ...sink };
  const isOneFile = to.place !== "-" && !to.sinkOfTables;
  const format = given.format ?? (isOneFile ? undefined : "jsonl");
  if (format === undefined) {
    throw refusal(
      "TO",
      "its name has no known ending. Use .db, .csv, .tsv, .jsonl or .parquet, add --format, or end a folder with /",
    );
  }
  return {
    ...given.tables ? to.sinkOfTables!(eachTable, format) : sink,
    format,
  };
}
