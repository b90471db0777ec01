/** The situations that every mirror must pass behind a real source. A new entry runs for all targets. */
import { assertEquals, assertMatch } from "@std/assert";
import type { Mirror } from "./mirror.ts";
import { restoreSituations } from "./restore_situations.ts";
import { needed } from "./subject.ts";

type Situation = (mirror: Mirror) => Promise<void>;

const missing = "is missing";
const lost = "has lost changes|created again";

export const mirrorSituations = {
  /** The copy has several chunks. Rows change before, between and behind them. */
  async "copy under writes"(mirror): Promise<void> {
    await createLarge(mirror);
    {
      await using _ = mirror.writes();
      await mirror.apply();
      await mirror.trial.until(() => mirror.hasCopied(1));
    }
    await mirror.equal("items");
  },

  /** Each transaction changes a row several times. The source may omit a large value that stays. */
  async changes(mirror): Promise<void> {
    const { source } = mirror;
    await mirror.create("items", "others");
    await source.run(`alter table items add column big text;
      update items set big = '${noise()}' where id < 3`);
    await mirror.apply();
    await mirror.equal("items", "others");
    for (
      const statements of [
        // Inserts, updates and deletes.
        `insert into items (id) values (6), (7); update items set name = 'x' where id in (1, 6);
        delete from items where id in (3, 4, 7); insert into items (id, name) values (4, 'back')`,
        // Two rows swap their keys, and another row takes a key that has just become free.
        `update items set id = 0 where id = 1; update items set id = 1 where id = 2;
        update items set id = 2 where id = 0; update items set id = 8 where id = 5;
        insert into items (id, name) values (5, 'new'); delete from others where id = 1`,
        // A truncate removes only the rows before it, and only those of its table.
        `insert into items (id) values (9); truncate table items;
        insert into items (id, name) values (2, 'after'), (10, 'after')`,
      ]
    ) {
      await source.run(statements);
      await mirror.equal("items", "others");
    }
  },

  /** The router dies during the copy, and again with changes that it has written but not settled. */
  async kill(mirror): Promise<void> {
    const { trial, source } = mirror;
    await createLarge(mirror);
    {
      await using _ = mirror.writes();
      await mirror.apply();
      await trial.until(async () =>
        (await trial.stages())["out"]!.recordsProcessed > 100n
      );
    }
    await trial.router.restart();
    await mirror.equal("items");
    await source.run(`update items set id = 0 where id = 1;
      update items set id = 1 where id = 2; delete from items where id > 5`);
    await mirror.equal("items");
    await trial.router.restart();
    await source.run("insert into items values (2, 'last')");
    await mirror.equal("items");
  },

  /** Changes wait while the target is away, and the status says so. */
  async outage(mirror): Promise<void> {
    const { trial, source, copies } = mirror;
    await mirror.create("items");
    await mirror.apply();
    await mirror.equal("items");
    await trial.during(needed(copies, "outage"), async () => {
      await source.run(
        "delete from items where id = 1; update items set id = 6 where id = 2",
      );
      await mirror.stopped(/./);
    });
    await mirror.equal("items");
    await trial.until(async () => await trial.trouble() === "");
  },

  /** Old rows get the values of a new column. A new table arrives with its rows. */
  async "new columns and tables"(mirror): Promise<void> {
    const { source } = mirror;
    await mirror.create("items");
    await mirror.apply();
    await mirror.equal("items");
    // A running source takes some seconds to find a new table.
    await mirror.paused(() => mirror.create("others"));
    await source.run(`alter table items add column n int default 7;
      update items set n = 8 where id = 1`);
    await mirror.equal("items");
    await source.widen("items", "n");
    await source.run(`alter table items drop column name;
      insert into items values (6, ${2 ** 40})`);
    await mirror.equal("items", "others");
  },

  /** The key gets a second column, and two rows then share the first one. */
  async "new key"(mirror): Promise<void> {
    const { source } = mirror;
    await source.run(
      `create table items (id int primary key, part int not null);
      insert into items values (1, 1), (2, 1)`,
    );
    await mirror.apply();
    await mirror.equal("items");
    await source.rekey("items", ["id", "part"]);
    await source.run(
      "insert into items values (1, 2); delete from items where id = 2",
    );
    await mirror.equal("items");
  },

  /** A field that a function adds to some rows gets a column. */
  async "fields of a function"(mirror): Promise<void> {
    await mirror.create("items");
    await mirror.apply({ code: "if (after?.id % 2) after.tag = 'odd'" });
    await mirror.passStop("items");
    await mirror.source.run(`delete from items where id > 3;
      update items set id = 7 where id = 2; insert into items (id) values (8)`);
    await mirror.has(
      mirror.table("items"),
      ["id", "tag"],
      [...["1", "3", "7"].map((id) => [id, "odd"]), ["8", null]],
    );
  },

  /** A new copy brings the work of a new function to old rows, and removes the rows that it drops. */
  async recopy(mirror): Promise<void> {
    const { trial: { admin, id, name }, source } = mirror;
    await mirror.create("items", "others");
    await mirror.apply();
    await mirror.equal("items", "others");
    await mirror.trial.until(() => mirror.hasCopied(2));
    await mirror.paused(() => {});
    await mirror.apply({
      code: "if (after?.id > 2) return null; if (after) after.name = 'hidden'",
    });
    assertEquals(await admin.recopy(id, [`${name}.items`]), [`${name}.items`]);
    await source.run("delete from items where id = 1");
    await mirror.has(mirror.table("items"), ["id", "name"], [["2", "hidden"]]);
    await mirror.equal("others");
  },

  /** The target changes after the copy. The mirror stops, and skips each table until its new copy. */
  async "missed copy"(mirror): Promise<void> {
    const { trial, source, copies } = mirror;
    const first = { schema: `${trial.name}first`, name: "{{table}}" };
    await mirror.create("items", "others");
    await mirror.apply({ options: copies.named(first) });
    await trial.until(() => mirror.hasCopied(2));
    await mirror.paused(() => {});
    assertMatch(`${await mirror.apply()}`, /The target has none of the tables/);
    await source.run("delete from items where id = 1");
    await mirror.asksForRecopy("(items|others)", missing);
    await source.run("delete from others where id = 1");
    // At a gap, a request for one table copies all.
    await trial.admin.recopy(trial.id, [`${trial.name}.items`]);
    await source.run("delete from others where id = 2");
    await mirror.equal("items", "others");
    const old = await copies.read({ ...first, name: "items" }, ["id"]);
    assertEquals(old.length, 5);
  },

  /** A table is dropped at the target, twice. The acceptance of one gap does not hide the next. */
  async "lost table"(mirror): Promise<void> {
    const { trial, source, copies } = mirror;
    await mirror.create("items");
    await mirror.apply();
    for (const id of [1, 2]) {
      await mirror.equal("items");
      await mirror.paused(async () => {
        await copies.drop(mirror.table("items"));
        await source.run(`delete from items where id = ${id}`);
      });
      await mirror.asksForRecopy("items", missing);
      await trial.admin.acceptGaps(trial.id);
    }
    await mirror.equal("items");
  },

  /** The target goes back to a backup while no router runs. Only the cluster can know that. */
  async "restored target"(mirror): Promise<void> {
    const { trial, source, copies } = mirror;
    await mirror.create("items");
    await mirror.apply();
    await mirror.equal("items");
    await trial.until(() => mirror.hasCopied(1));
    const restore = await needed(copies, "backUp")(mirror.table("items"));
    await source.run("delete from items where id = 1");
    await mirror.equal("items");
    await mirror.paused(async () => {
      await trial.router.restart("SIGTERM");
      await restore();
      await source.run("insert into items values (6, 'later')");
    });
    await mirror.asksForRecopy("items", lost);
    await trial.admin.recopy(trial.id);
    await mirror.equal("items");
  },

  /** `apply` refuses one target for two tables, rows of another program, and the copy of another mirror. */
  async "another owner"(mirror): Promise<void> {
    const { trial, copies } = mirror, items = mirror.table("items");
    const options = { replace_rows: true };
    await mirror.create("items", "others");
    assertMatch(
      await mirror.refusal({ options: copies.named(items) }),
      /The tables ".*items" and ".*others" both have the/,
    );
    await copies.occupy(items);
    assertMatch(await mirror.refusal(), /did not write.*replace_rows: true/);
    assertEquals(await copies.read(items, ["id"]), [["9"]]);
    await mirror.apply({ options });
    await mirror.equal("items", "others");
    assertMatch(
      await mirror.refusal({ id: `${trial.id}b`, options }),
      new RegExp(
        `another pipeline keeps the copy of a table there.* \\(pipeline "${trial.id}"\\)|copy of another stage`,
      ),
    );
  },

  /** `verify` names exactly the damaged rows while others change, and `--repair` mends them. */
  async verify(mirror): Promise<void> {
    const { trial, source, copies } = mirror;
    // No float tells the two totals apart.
    const total = "123456789012345678.9";
    await mirror.create("items");
    await source.run(
      `alter table items add column total numeric(20, 2) default ${total}1`,
    );
    await mirror.apply();
    await trial.until(() => mirror.hasCopied(1));
    await needed(copies, "damage")(mirror.table("items"), `${total}2`);
    {
      await using _ = mirror.writes();
      const wrong = [
        '{"id":1} missing',
        '{"id":2} different total',
        '{"id":99} extra',
      ];
      assertEquals(await mirror.verify(), { code: 1, wrong, repaired: 0 });
      const { code, repaired } = await mirror.verify("--repair");
      assertEquals([code, repaired], [0, 3]);
    }
    await mirror.equal("items");
  },

  ...restoreSituations,
} satisfies { readonly [name: string]: Situation };

/** Creates `items` with 1,500 rows and 3 MB, which is more than one chunk. */
async function createLarge({ source }: Mirror): Promise<void> {
  const rows = Array.from(
    { length: 1_500 },
    (_, id) => `(${id + 1}, repeat('${id % 10}', 2000))`,
  );
  await source.run(`create table items (id int primary key, name text);
    insert into items values ${rows}`);
}

/** A text that is too large for a row, and that no server can compress. */
function noise(): string {
  return crypto.getRandomValues(new Uint8Array(6_000)).toBase64();
}
