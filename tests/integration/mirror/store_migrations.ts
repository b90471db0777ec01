/** The steps of migrations in ClickHouse, OpenSearch and SQLite. `deno task kills mirror --kinds` has a real source. */
import { assertEquals, assertRejects } from "@std/assert";
import type { Spec } from "../../../lib/connectors/shared/contract/definition.ts";
import { MigratingTable } from "./migrating_table.ts";
import { trialOf } from "./store_steps.ts";
import type { StoreTarget } from "./stores.ts";

const id = ["id", "integer"] as const, email = ["email", "text"] as const;

export async function migrationSteps<T>(
  t: Deno.TestContext,
  spec: Spec<T>,
  target: StoreTarget,
): Promise<void> {
  const { openFor, rows } = await trialOf(spec, target);
  const copied = async (name: string, other?: MigratingTable) => {
    const table = new MigratingTable(name, openFor, other?.memory);
    await table.copy([{ id: 1, email: `${name}1` }, { id: 2, email: null }]);
    return table;
  };
  /** The table that the log names as set aside. */
  const asideOf = ({ stage }: MigratingTable): string =>
    /set aside.*now: "public[._](\w+)"/s.exec(stage.logged.join())![1]!;

  await t.step("renames, adds and empties columns without a copy", async () => {
    const table = await copied("renamed");
    const key = ["no", "integer"] as const,
      rate = ["rate", "double precision"] as const;
    await table.migrate(
      {
        key: ["no"],
        columns: { 1: key, 2: ["login", "text"], 3: rate },
        fill: "0.30000000000000004",
      },
      { no: 3, login: "c", rate: 1 },
    );
    assertEquals(await rows("renamed", ["no", "login", "rate"]), [
      "1,renamed1,0.30000000000000004",
      "2,,0.30000000000000004",
      "3,c,1",
    ]);
    await table.migrate({
      columns: { 1: key, 3: rate },
      notice: { excluded: [{ id: "2", name: "login" }] },
    });
    assertEquals(await rows("renamed", ["no", "login"]), ["1,", "2,", "3,"]);
    assertEquals(table.requests, 0);
  });

  await t.step("lets two tables trade their names", async () => {
    const other = await copied("live"), table = await copied("fresh", other);
    await table.migrate({ name: "live" }, { id: 3 });
    assertEquals(await rows("live", ["id", "email"]), ["1,fresh1", "2,", "3,"]);
    assertEquals(await rows(asideOf(table), ["email"]), ["", "live1"]);
    await assertRejects(() => rows("fresh", ["id"]));
    other.changes.skipTo(table.changes);
    await other.migrate({ name: "fresh" }, { id: 4 });
    assertEquals(await rows("fresh", ["id", "email"]), ["1,live1", "2,", "4,"]);
    assertEquals(table.requests + other.requests, 0);
  });

  await t.step("gives a column its new type after the copy", async () => {
    const table = await copied("typed");
    const copy = (...values: unknown[]) =>
      table.copy(values.map((email, n) => ({ id: n + 1, email })));
    await table.migrate({ columns: { 1: id, 2: ["email", "boolean"] } });
    assertEquals(await rows("typed", ["email"]), ["", "typed1"]);
    await copy(true, false);
    await table.migrate({ columns: { 1: id, 2: ["email", "numeric(5,2)"] } });
    await copy("9.99", "11.99");
    assertEquals(await target.highest("typed", "email"), "11.99");
  });

  await t.step("swaps a table with a new key in", async () => {
    const table = await copied("keyed"), code = ["code", "text"] as const;
    const old = ["1,keyed1", "2,"];
    await table.migrate(
      { key: ["code"], columns: { 2: email, 3: code } },
      { code: "a", email: "early" },
    );
    // This copy began before the migration.
    await table.write([table.changes.end()]);
    await table.copy(
      [{ code: "a", email: "x" }, { code: "b" }],
      async () => assertEquals(await rows("keyed", ["id", "email"]), old),
    );
    assertEquals(await rows("keyed", ["code", "email"]), ["a,x", "b,"]);
    assertEquals(await rows(asideOf(table), ["id", "email"]), old);
    await table.migrate({ columns: { 2: ["secret", "text"], 3: code } });
    await table.migrate(
      {
        columns: { 3: code },
        notice: { excluded: [{ id: "2", name: "secret" }] },
      },
      { code: "c" },
    );
    assertEquals(await rows("keyed", ["code", "secret"]), ["a,", "b,", "c,"]);
    assertEquals(await rows(asideOf(table), ["id", "email"]), ["1,", "2,"]);
  });

  await t.step("drops and keeps the rows of old partitions", async () => {
    const table = new MigratingTable("months", openFor);
    await table.startMonths();
    await table.endMonths(async (ids) =>
      assertEquals(await rows("months", ["id"]), ids)
    );
  });
}
