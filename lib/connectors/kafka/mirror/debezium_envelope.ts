// Pure: no I/O, no clock, no randomness.
/** The parts of Debezium's messages that are not rows: `source`, the times, and the schemas. */
import type { SourceTable } from "../../../core/records/table_change.ts";
import { debeziumType, fieldsOf } from "./debezium_types.ts";

/** Debezium's letters for a copied row, an insert, an update and a delete. */
export type DebeziumOp = "r" | "c" | "u" | "d";

export interface Occasion {
  readonly op: DebeziumOp;
  readonly position: string;
  readonly commitUs: number;
  readonly nowMs: number;
}

/** Returns the function that writes the members after `after`, up to the end of the envelope. */
export function envelopeEnd(
  name: string,
  { database = "", schema, name: table }: SourceTable,
): (occasion: Occasion) => string {
  const json = JSON.stringify;
  const head =
    `,"source":{"version":"conveyor","connector":"postgresql","name":${
      json(name)
    }`;
  const db = json(database),
    place = `"schema":${json(schema)},"table":${json(table)}`;
  return ({ op, position, commitUs, nowMs }) => {
    const lsn = BigInt(`0x${position.slice(0, 16)}`);
    return `${head},"ts_ms":${Math.floor(commitUs / 1_000)},"snapshot":"${
      op === "r"
    }","db":${db},` +
      `"sequence":"[null,\\"${lsn}\\"]","ts_us":${commitUs},"ts_ns":${commitUs}000,${place},` +
      `"txId":null,"lsn":${lsn},"xmin":null,"origin":null,"origin_lsn":null},"transaction":null,` +
      `"op":"${op}","ts_ms":${nowMs},"ts_us":${nowMs}000,"ts_ns":${nowMs}000000}`;
  };
}

/** The schemas of keys and values, for Kafka Connect's JsonConverter. Only the key is not optional. */
export function schemasOf(
  topic: string,
  { columns, key }: SourceTable,
): { readonly key: object; readonly value: object } {
  const fields = columns.map((column) => ({
    ...debeziumType(column).schema,
    optional: !key.includes(column[0]),
    field: column[0],
  }));
  const row = {
    type: "struct",
    fields,
    optional: true,
    name: `${topic}.Value`,
  };
  return {
    key: {
      type: "struct",
      fields: key.map((name) => fields.find(({ field }) => field === name)),
      optional: false,
      name: `${topic}.Key`,
    },
    value: {
      type: "struct",
      fields: [
        { ...row, field: "before" },
        { ...row, field: "after" },
        source,
        transaction,
        ...fieldsOf({
          op: "string",
          ts_ms: "int64?",
          ts_us: "int64?",
          ts_ns: "int64?",
        }),
      ],
      optional: false,
      name: `${topic}.Envelope`,
      version: 2,
    },
  };
}

const source = {
  type: "struct",
  fields: [
    ...fieldsOf({
      version: "string",
      connector: "string",
      name: "string",
      ts_ms: "int64",
    }),
    {
      type: "string",
      optional: true,
      name: "io.debezium.data.Enum",
      version: 1,
      parameters: {
        allowed:
          "true,first,first_in_data_collection,last_in_data_collection,last,false,incremental",
      },
      default: "false",
      field: "snapshot",
    },
    ...fieldsOf({
      db: "string",
      sequence: "string?",
      ts_us: "int64?",
      ts_ns: "int64?",
      schema: "string",
      table: "string",
      txId: "int64?",
      lsn: "int64?",
      xmin: "int64?",
      origin: "string?",
      origin_lsn: "int64?",
    }),
  ],
  optional: false,
  name: "io.debezium.connector.postgresql.Source",
  version: 1,
  field: "source",
};

const transaction = {
  type: "struct",
  fields: fieldsOf({
    id: "string",
    total_order: "int64",
    data_collection_order: "int64",
  }),
  optional: true,
  name: "event.block",
  version: 1,
  field: "transaction",
};
