/** Opens a sink with `aggregate` without a router. */
import { mysqlSink } from "../../../lib/connectors/mysql/definition.ts";
import { postgresSink } from "../../../lib/connectors/postgres/definition.ts";
import { sqliteSink } from "../../../lib/connectors/sqlite/definition.ts";
import type { SinkDriver } from "../../../lib/connectors/shared/contract/contract.ts";
import type { Spec } from "../../../lib/connectors/shared/contract/definition.ts";
import {
  type DirectSink,
  openSink,
  optionsOf,
  stageOf,
} from "../../fixtures/drivers/direct_stage.ts";
import type { Database } from "../replace/databases.ts";

const specs: Readonly<Record<Database["connector"], Spec>> = {
  postgres: postgresSink,
  mysql: mysqlSink,
  sqlite: sqliteSink,
};

export const sales = {
  window: { size: "1m", time: "json.at" },
  by: { shop: "json.shop" },
  values: { orders: "count", revenue: "sum(json.total)" },
  id: "json.id",
} as const;

export interface TotalsSink extends DirectSink {
  /** Fills each event up to an order of `sales`. Resolves with the errors. */
  add(...events: readonly object[]): Promise<string[]>;
}

/** Checks the options as `apply` does. `aggregate` changes those of `sales`. */
export async function openTotals(
  { connector, options: server }: Pick<Database, "connector" | "options">,
  table: string,
  aggregate: object = {},
  more: object = { create: true },
): Promise<TotalsSink> {
  const spec = specs[connector];
  const driver = (await spec.loadAggregate!()).driver as SinkDriver<unknown>;
  const options = optionsOf(spec, {
    ...server,
    table,
    aggregate: { ...sales, ...aggregate },
    ...more,
  });
  await driver.check!(options, stageOf());
  const sink = await openSink(driver, options);
  const order = { at: "2026-03-01T10:00:05Z", shop: "a", total: 1 };
  return {
    ...sink,
    add: async (...events) =>
      (await sink.write(
        events.map((it) => JSON.stringify({ ...order, ...it })),
      ))
        .filter((result) => result !== "ok"),
  };
}
