/**
 * The Avro schemas of a mirrored table. Each column is optional with the default null, so a new or a
 * dropped column is a compatible change.
 */
import { ByteWriter } from "../../../core/records/byte_writer.ts";
import type {
  SourceColumn,
  SourceTable,
} from "../../../core/records/table_change.ts";
import { writeAvro } from "../../shared/formats/avro/encoder.ts";
import { type AvroType, avroType } from "../../shared/formats/avro/schema.ts";
import { Misfit } from "../../shared/formats/misfit.ts";
import {
  type ByType,
  entryFor,
  fitsDigits,
} from "../../shared/column_types/data_type.ts";
import { columnType } from "../../shared/column_types/postgres_types.ts";
import { schemasOf } from "./debezium_envelope.ts";
import type { Convert } from "./debezium_times.ts";

/** Has the name of a column that Avro does not allow as the name of a field. */
const columnAttribute = "conveyor.column";

const logical = (type: string, logicalType: string) => ({ type, logicalType });
const plainTypes: ByType<unknown> = {
  boolean: "boolean",
  short: "int",
  int: "int",
  long: "long",
  float: "float",
  double: "double",
  bytes: "bytes",
  uuid: logical("string", "uuid"),
  date: logical("int", "date"),
  clock: logical("long", "time-micros"),
  instant: logical("long", "timestamp-micros"),
  local: logical("long", "local-timestamp-micros"),
};

/** All other types are strings with the server's text. */
function plainType(column: SourceColumn): unknown {
  const type = columnType(column);
  if (type.kind !== "decimal" || !fitsDigits(type, Infinity)) {
    return entryFor(plainTypes, type) ?? "string";
  }
  const { digits, scale } = type;
  return { ...logical("bytes", "decimal"), precision: digits + scale, scale };
}

const scratch = new ByteWriter();

/** Turns the text of a value in a plain row into JSON that its Avro type accepts. */
export function plainConvert(column: SourceColumn): Convert {
  const type = typeOfText(JSON.stringify(plainType(column)));
  return (text) => {
    const isFlag = type.kind === "boolean" && /^(true|false)$/.test(text);
    const value = isFlag ? text === "true" : text;
    try {
      scratch.length = 0;
      if (type.kind !== "string" && !text.startsWith("\\x")) {
        writeAvro(type, value, scratch);
      }
      return JSON.stringify(value);
    } catch (error) {
      if (error instanceof Misfit) return undefined;
      throw error;
    }
  };
}

/** A key has only `long` and `string`, so that its bytes stay the same if its column gets wider. */
export function keySchema(
  topic: string,
  { columns, key }: SourceTable,
): string {
  const fields = key.map((name) => {
    const type = plainType(columns.find(([each]) => each === name)!);
    return {
      name,
      type: type === "int" || type === "long" ? "long" : "string",
    };
  });
  return JSON.stringify(record(`${topic}.Key`, fields));
}

export function valueSchema(
  topic: string,
  table: SourceTable,
  hasEnvelope: boolean,
): string {
  if (hasEnvelope) {
    const { value } = schemasOf(topic, table);
    return JSON.stringify(ofConnect(value as ConnectSchema, new Set()));
  }
  const fields = table.columns.map((column) => ({
    name: column[0],
    type: ["null", plainType(column)],
    default: null,
  }));
  return JSON.stringify(record(`${topic}.Value`, fields));
}

/**
 * The type that fits the JSON of `TableMessages`, and has the same bytes as the schema. Its fields have
 * the names of the columns, and Debezium's decimals are Base64.
 */
export function typeOfText(schema: string): AvroType {
  const text = JSON.stringify(JSON.parse(schema, (_, part) => {
    if (part?.[columnAttribute]) part.name = part[columnAttribute];
    if (part?.["connect.name"]) delete part.logicalType;
    return part;
  }));
  return avroType({ type: "avro", text, references: new Map() });
}

function record(
  fullName: string,
  fields: readonly { readonly name: string }[],
): object {
  const parts = fullName.split(".").map(avroName);
  const taken = new Set(fields.map(({ name }) => name));
  return {
    type: "record",
    name: parts.pop(),
    namespace: parts.join("."),
    fields: fields.map((field) => {
      let name = avroName(field.name);
      if (name === field.name) return field;
      while (taken.has(name)) name += "_";
      taken.add(name);
      return { ...field, name, [columnAttribute]: field.name };
    }),
  };
}

function avroName(name: string): string {
  return name.replace(/\W/gu, "_").replace(/^(?=\d|$)/, "_");
}

interface ConnectSchema {
  readonly type: string;
  readonly name?: string;
  readonly version?: number;
  readonly optional?: boolean;
  readonly parameters?: Readonly<Record<string, string>>;
  readonly field?: string;
  readonly fields?: readonly ConnectSchema[];
  readonly items?: ConnectSchema;
}

const connectTypes: Readonly<Record<string, string>> = {
  int16: "int",
  int32: "int",
  int64: "long",
};

/** The Avro schema, with the attributes that Confluent's converter needs to rebuild the Connect schema. */
function ofConnect(schema: ConnectSchema, defined: Set<string>): unknown {
  const { type, name, version, optional, parameters, fields, items } = schema;
  if (optional) {
    return ["null", ofConnect({ ...schema, optional: false }, defined)];
  }
  const attributes = {
    ...type === "int16" && { "connect.type": type },
    ...name && { "connect.name": name },
    ...version && { "connect.version": version },
    ...parameters && { "connect.parameters": parameters },
  };
  if (fields) {
    if (defined.has(name!)) return name!.split(".").map(avroName).join(".");
    defined.add(name!);
    const members = fields.map((each) => ({
      name: each.field!,
      type: ofConnect(each, defined),
      ...each.optional && { default: null },
    }));
    return { ...record(name!, members), ...attributes };
  }
  if (items) return { type, items: ofConnect(items, defined) };
  const plain = connectTypes[type] ?? type;
  if (Object.keys(attributes).length === 0) return plain;
  const scale = Number(parameters?.scale);
  const precision = Number(parameters?.["connect.decimal.precision"] ?? 64);
  const isDecimal = scale >= 0 && scale <= precision;
  return {
    type: plain,
    ...isDecimal && { logicalType: "decimal", precision, scale },
    ...attributes,
  };
}
