/**
 * Goal: a nightly copy stays right while its source migrates. Method: a seed draws ten nights of migrations and stopped
 * runs, for each mode and target. After a replace, the target equals a fresh copy. In each mode, it has each row exactly.
 * A user works with a further table by day, and no run may undo that.
 * MySQL and MariaDB share the situations between them, except with the argument `long`.
 */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { copy, type CopyOptions } from "../../../mod.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { seededRandom } from "../../fixtures/seeded_random.ts";
import { testSeed } from "../../fixtures/test_seed.ts";
import {
  flavors,
  mysqlMissing,
  MySqlServer,
} from "../../fixtures/servers/mysql.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { drawMigrations, newRows, schema, tables } from "./migrations.ts";
import { mysqlSite, postgresSite, type Site, sqliteSite } from "./sites.ts";
import { newOrders, User, userSchema } from "./user.ts";

type Situation = (
  from: Site,
  to: Site,
  newSite: () => Promise<Site>,
) => Promise<void>;

const nights = 10;
const replace = { tables: "*", replace: true };
const update = { tables: "*", key: "id" };
const append = { tables: "*", append: true };

async function run(
  from: Site,
  to: Site,
  options: CopyOptions,
): Promise<string> {
  return (await copy(from.url, to.url, options)).warnings.join("\n");
}

const shapeOf = async (site: Site) =>
  (await Array.fromAsync(tables, site.shape)).flat();

async function assertRows(from: Site, to: Site, isAll: boolean): Promise<void> {
  for (const table of tables) {
    const wanted = await from.query(`select * from ${table} order by id`);
    const found = await to.query(`select * from ${table} order by id`);
    const textOf = (row: Record<string, unknown>) =>
      Object.keys(wanted[0]!).map((name) =>
        `${row[name]}`.replace(/(\.\d+?)0+$/, "$1")
      ).join();
    if (isAll) assertEquals(found.length, wanted.length);
    assertEquals(found.slice(-wanted.length).map(textOf), wanted.map(textOf));
  }
}

/** The run stops at its first warning, which follows its first changes, or at its first report of progress. */
async function stoppedRun(
  from: Site,
  to: Site,
  options: CopyOptions,
): Promise<void> {
  const stopping = new AbortController();
  const stop = () => stopping.abort();
  await run(from, to, {
    ...options,
    signal: stopping.signal,
    onWarning: stop,
    onProgress: stop,
  })
    .catch((error) => stopping.signal.aborted || Promise.reject(error));
}

function tenNights(mode: CopyOptions, seed: number): Situation {
  const options = { ...mode, read: { exclude: ["other.*"] } };
  return async (from, to, newSite) => {
    const random = seededRandom(seed);
    const migrations = drawMigrations(random, !!options.key);
    await from.query(userSchema);
    const user = new User(from, to);
    const renew = () => from.query(`${newRows}; ${newOrders}`);
    for (let night = 0; night < nights; night++) {
      const due = migrations.splice(
        0,
        night && Math.ceil(migrations.length / (nights - night)),
      );
      for (const sql of due) await from.query(sql);
      try {
        if (random() < 0.3) await stoppedRun(from, to, options);
        if (options.append || random() < 0.5) await renew();
        await run(from, to, options);
        await assertRows(from, to, !!options.replace);
        await user.spendDay(night);
        if (options.replace) {
          const fresh = await newSite();
          await run(from, fresh, options);
          assertEquals(await shapeOf(to), await shapeOf(fresh));
        }
      } catch (cause) {
        throw new Error(`SEED=${testSeed}, night ${night}: ${due.join("; ")}`, {
          cause,
        });
      }
      if (options.append) await renew();
    }
  };
}

const situations: Record<string, Situation> = {
  "ten nights of replace": tenNights(replace, 3 * testSeed),
  "ten nights of key": tenNights(update, 3 * testSeed + 1),
  "ten nights of append": tenNights(append, 3 * testSeed + 2),

  async "what the user has added stays, also in a table without an inventory"(
    from,
    to,
  ) {
    await run(from, to, replace);
    for (const table of tables) await to.forgetInventory(table);
    await to.query("alter table loans add remark int");
    await to.query("create unique index mine on loans (zip)");
    await to.query("create index mine_too on loans (code)");
    await from.query(
      `alter table banks drop fax; alter table loans drop code, alter memo drop not null`,
    );
    assertMatch(
      await run(from, to, replace),
      /may be yours.*unique index of loans .zip.*not null of loans .memo/,
    );
    await assertRows(from, to, true);
    await run(from, to, update);
    await from.query("update loans set zip = 1");
    await to.query(
      to.url.startsWith("mysql")
        ? "drop index mine on loans"
        : "drop index mine",
    );
    await run(from, to, replace);
    const shape = `${await shapeOf(to)}`;
    assert(
      /remark/.test(shape) && /mine_too/.test(shape) && !/fax/.test(shape),
      shape,
    );
  },

  async "related tables are refreshed one by one"(from, to) {
    await run(from, to, replace);
    const shape = await shapeOf(to);
    assertEquals(await run(from, to, { table: "banks", replace: true }), "");
    assertEquals(await shapeOf(to), shape);
    for (
      const [table, mode] of [
        ["banks", { replace: true }],
        ["loans", {
          key: "id",
        }],
      ] as const
    ) {
      await from.query(newRows);
      assertMatch(
        await run(from, to, { table, ...mode }),
        /no longer allow.*foreign key of loans/,
      );
      await run(from, to, replace);
      assertEquals(await shapeOf(to), shape);
    }
    await from.query(
      "update banks set name = 'x' || id; update banks set name = 'b' || 11 - id",
    );
    assertEquals(await run(from, to, update), "");
    await assertRows(from, to, true);
    assertEquals(await shapeOf(to), shape);
  },
};

for (const target of ["postgres", "sqlite", ...flavors] as const) {
  const flavor = flavors.find((each) => each === target);
  testOrSkip(
    postgresMissing ?? (flavor && mysqlMissing(flavor)),
    `a copy in ${target} follows its source`,
    (t) =>
      inFolder(async (folder) => {
        await using postgres = await PostgresServer.start();
        await using mysql = flavor && await MySqlServer.start(flavor);
        const newSite = () =>
          mysql
            ? mysqlSite(mysql)
            : target === "sqlite"
            ? sqliteSite(folder)
            : postgresSite(postgres);
        for (
          const [n, [name, situation]] of Object.entries(situations).entries()
        ) {
          const isTurn = !flavor ||
            flavor === flavors[(n + testSeed) % flavors.length];
          if (!isTurn && !Deno.args.includes("long")) continue;
          await t.step(name, async () => {
            const from = await postgresSite(postgres);
            await from.query(schema);
            await situation(from, await newSite(), newSite);
          });
        }
      }),
  );
}
