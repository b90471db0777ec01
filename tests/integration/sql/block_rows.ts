/** Blocks for the table sinks of PostgreSQL and SQLite. Each must do with them what it does with their records. */
import { assert, assertEquals } from "@std/assert";
import { BatchView } from "../../../lib/core/records/batch_view.ts";
import {
  type Block,
  BlockBuilder,
} from "../../../lib/core/records/blocks/block.ts";
import { BlockBatch } from "../../../lib/core/records/blocks/block_batch.ts";
import type { CellForm } from "../../../lib/core/records/cell_json.ts";
import { blockStepBytesMin } from "../../../lib/connectors/shared/sql/block_writes.ts";
import type { TypedColumn } from "../../../lib/connectors/shared/column_types/block_types.ts";
import type { DataType } from "../../../lib/connectors/shared/column_types/data_type.ts";
import { typeNamed } from "../../../lib/connectors/shared/column_types/postgres_types.ts";
import { stageOf } from "../../fixtures/drivers/direct_stage.ts";
import { seededRandom } from "../../fixtures/seeded_random.ts";
import type { Trial } from "./created_tables.ts";

export function columnOf(
  name: string,
  form: CellForm,
  type: string | DataType,
): TypedColumn {
  return {
    name,
    form,
    type: typeof type === "string" ? typeNamed(type) : type,
  };
}

export function blockOf(
  columns: readonly TypedColumn[],
  lines: readonly string[],
  more = {},
): Block {
  const builder = new BlockBuilder();
  lines.forEach((line, n) => (builder.lines.text(`${line}\n`), builder.end(n)));
  return builder.take({ columns, keyStart: "", ...more });
}

/** Counts the rows for which a sink has asked for records. */
export class WatchedBatch extends BlockBatch {
  asRecords = 0;

  constructor(blocks: readonly Block[]) {
    const first = { sourceId: "", partition: 0, sequenceNumber: 0n };
    super(blocks.map((block) => ({ block, first })));
  }

  override slice(from: number, to: number): BatchView {
    const slice = super.slice(from, to), count = slice.count;
    return Object.defineProperty(slice, "payloads", {
      configurable: true,
      get: () => {
        this.asRecords += count;
        Reflect.deleteProperty(slice, "payloads");
        return slice.payloads;
      },
    });
  }
}

const number = (digits: number, scale: number): DataType => ({
  ...{ kind: "number", digits, scale },
  ...{ isInteger: scale === 0, isDouble: digits + scale <= 15 },
});

/** The form, the type, and cells. The first two cells are plain in a column of that type. */
const kinds: readonly [CellForm, string | DataType, ...string[]][] = [
  ["number", "bigint", "7", "-9223372036854775808", "0", "9007199254740993"],
  ["number", "numeric(9,2)", "1.50", "-0.25", "7.00", "NaN"],
  ["number", "numeric", "1.5", "12", "0.100000000000000001", "NaN"],
  ["number", "double precision", "0.1", "1e+300", "-0", "-Infinity", "3"],
  ["number", "real", "0.1", "3.4e+38", "1.2345678"],
  ["number", number(3, 0), "1", "-999"],
  ["number", number(2, 3), "1.500", "2", "10.505", "-0.0"],
  ["boolean", "boolean", "t", "f", "true", "false"],
  ["text", "text", "Zoë\\t\\\\N\\n", "", "7", "[1]", "YWJjZA==", "1/2/2026"],
  ["text", "text", "a", "\\\\.", "__debezium_unavailable_value"],
  ["text", "date", "2026-01-31", "0001-01-01"],
  ["text", "time without time zone", "13:45:00", "00:00:00.5", "24:00:00"],
  ["text", "bytea", "\\\\x00ff", "\\\\x"],
  [
    "text",
    "uuid",
    ...[1, 2].map((n) => `0000000${n}-0000-0000-0000-00000000000a`),
  ],
  [
    "timestamp",
    "timestamp with time zone",
    "2026-01-31 10:00:00+00",
    "2026-01-31T10:00:00.25Z",
  ],
  [
    "timestamp",
    "timestamp without time zone",
    "2026-01-31 10:00:00",
    "2026-01-31 00:00:00.123456",
  ],
  [
    "json",
    "jsonb",
    '{"a": "\\\\n"}',
    "[1.10]",
    "null",
    '"[1]"',
    "7",
    ' {"a":\\n1} ',
  ],
];

const sqlTypes = [
  ...[
    "text",
    "bigint",
    "integer",
    "numeric",
    "numeric(9,2)",
    "real",
    "boolean",
  ],
  ...[
    "double precision",
    "date",
    "timestamp(0)",
    "timestamptz",
    "json",
    "jsonb",
  ],
];

const id = columnOf("id", "number", "bigint");
const filler = columnOf("Filler", "text", "text");

/** `run` runs a statement, and `shown` is the SQL for a stored value with its type. */
export async function assertBothWaysAlike(
  { open, rows }: Trial,
  run: (statement: string) => unknown,
  shown: (column: string) => string,
  moreTypes: readonly string[],
): Promise<void> {
  const seed = Number(Deno.env.get("SEED") ?? 1), random = seededRandom(seed);
  const pick = <T>(all: readonly T[]) =>
    all[Math.floor(random() * all.length)]!;
  const rounds = Number(Deno.env.get("ROUNDS") ?? 1) * kinds.length;
  let withLines = 0;
  for (let round = 0; round < rounds; round++) {
    const [form, type, ...cells] = kinds[round % kinds.length]!;
    const own = typeof type === "string" && type !== "bytea" ? type : "numeric";
    const sqlType = pick([undefined, own, pick([...sqlTypes, ...moreTypes])]);
    const options = {
      ...{ create: !sqlType, infer_types: random() < 0.8 },
      ...pick([{}, { on_conflict: "nothing" }, { on_conflict: "update" }]),
      ...!sqlType && { key: ["id"] },
    };
    const columns = [id, filler, columnOf("v", form, type)];
    // The second batch is large, so the sink also tries the small ones after it as lines.
    const batches = [[cells[0]!], ...[...cells, "\\N"].map((it) => [it])]
      .map(([cell], n) =>
        blockOf(columns, [
          `${n}\t${"x".repeat(n === 1 ? blockStepBytesMin : 1)}\t${cell}`,
          ...n === 2 && random() < 0.3 ? [`0\tagain\t${cell}`] : [],
        ])
      );
    const outcomeOf = async (table: string, asBlocks: boolean) => {
      if (sqlType) {
        await run(
          `create table ${table} (id bigint primary key, filler text, v ${sqlType}, d int default 5)`,
        );
      }
      const stage = stageOf(), counts: unknown[] = [], results = [];
      stage.countValues = (...given) => void counts.push(given);
      await using sink = await open(table, options, stage);
      let lines = 0;
      for (const block of batches) {
        const batch = new WatchedBatch([block]);
        results.push(
          await sink.write(asBlocks ? batch : new BatchView(batch.bytes)),
        );
        if (batch.asRecords === 0) lines++;
      }
      if (asBlocks && lines > 0) withLines++;
      const stored = await rows(
        `select id, ${shown("v")} ${
          sqlType ? ", d" : ""
        } from ${table} order by id`,
      );
      return JSON.stringify([results, stage.logged, counts, stored], null, 1)
        .replaceAll(table, "t");
    };
    assertEquals(
      await outcomeOf(`one_${round}`, true),
      await outcomeOf(`two_${round}`, false),
      Deno.inspect({ seed, type, sqlType, options }),
    );
  }
  assert(withLines > rounds / 2, `only ${withLines} tables have got lines`);
}
