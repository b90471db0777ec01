/** Inserts each batch as JSON lines. The table's engine drops repeats by their id. */
import { Code, ConveyorError } from "../../../base/errors.ts";
import type { SinkDriver } from "../../contract.ts";
import { unknownName } from "../../option.ts";
import { digest } from "../../parts/digest.ts";
import { writeEncoded } from "../../parts/write_encoded.ts";
import { rowEncoder } from "./rows.ts";
import { ClickHouse } from "./server.ts";
import type { ClickHouseOptions } from "./definition.ts";

export const driver: SinkDriver<ClickHouseOptions> = {
  async check(options) {
    using server = new ClickHouse(options);
    return await checkTable(server, options);
  },
  async open(options) {
    const server = new ClickHouse(options);
    // A missing column would make a dead letter of every record.
    await checkTable(server, options).finally(() => server.close());
    const encode = rowEncoder(options);
    return {
      write: (batch, call) =>
        writeEncoded(batch, encode, ({ bytes: body, indexes }) => {
          const keys = indexes.map((i) => batch.idempotencyKey(i));
          return server.insert(digest([...keys, body]), { ...call, body });
        }),
      close: () => server.close(),
    };
  },
};

/** Returns warnings. */
async function checkTable(
  server: ClickHouse,
  { database, table, columns, id_column: idColumn }: ClickHouseOptions,
): Promise<readonly string[]> {
  const name = `"${database}.${table}"`;
  const [found] = await server.select<{ engine: string }>(
    "SELECT engine FROM system.tables WHERE database = {database:String} AND name = {table:String}",
  );
  if (found === undefined) {
    throw new ConveyorError(
      Code.FailedPrecondition,
      `The table ${name} does not exist, or the user has no right to it`,
    );
  }
  const existing = await server.select<{ name: string; isKey: number }>(
    "SELECT name, is_in_sorting_key AS isKey FROM system.columns " +
      "WHERE database = {database:String} AND table = {table:String}",
  );
  const known = existing.map(({ name }) => name);
  for (const column of [...columns?.keys() ?? [], idColumn]) {
    if (column === undefined || known.includes(column)) continue;
    throw new ConveyorError(
      Code.FailedPrecondition,
      `"${column}" ${unknownName(`a column of ${name}`, column, known)}`,
    );
  }
  if (!found.engine.includes("Replacing")) {
    return [
      `The table ${name} has the engine ${found.engine}, so a crash can repeat rows: ` +
      "use ReplacingMergeTree with an id in ORDER BY",
    ];
  }
  return existing.some(({ name, isKey }) => name === idColumn && !isKey)
    ? [
      `The column "${idColumn}" is not in the ORDER BY of ${name}, so rows with different ids can replace each other`,
    ]
    : [];
}
