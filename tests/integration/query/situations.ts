/** What a query source does in each database. A situation gets an empty table `t (id, at, note)`. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { Code } from "../../../lib/base/errors.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import { textOf } from "../../fixtures/drivers/direct_stage.ts";
import { numbers, type Place, range, Runs } from "./runs.ts";

const query = "select * from t";
const byTime = { query, cursor: "at", key: ["id"] };
const byId = { query, cursor: "id", key: ["id"] };

/** Each entry is an id and a time of 31 January 2020, or a whole time. */
function insert(rows: Record<number, string | null>): string {
  return `insert into t (id, at) values ${
    Object.entries(rows).map(([id, time]) =>
      `(${id}, ${
        time && `'${time.includes("-") ? "" : "2020-01-31 "}${time}'`
      })`
    )
  }`;
}

function fill(from: number, to: number): string {
  return `insert into t select n, '2020-01-31 08:00:00', 'a' from ${
    numbers(from, to)
  }`;
}

const situations: Record<string, (place: Place) => Promise<void>> = {
  async "a reset to a time sends the rows from then on, with their keys"(
    place,
  ) {
    await place.run(insert({ 1: "07:59:59", 2: "08:00:00", 3: "09:00:00" }));
    await using runs = new Runs(place, byTime);
    await runs.run();
    const { keys } = runs;
    await runs.resetTo("2020-01-31T08:00:00Z");
    assertEquals([await runs.ids(), runs.keys], [[2, 3], keys.slice(1)]);
    assertEquals(await runs.ids(), []);
    await runs.resetTo("2999-01-01T00:00:00Z");
    await place.run(insert({ 4: "10:00:00" }));
    assertEquals(await runs.ids(), [3, 4]);
    await using numbered = new Runs(place, byId);
    await rejection(
      numbered.resetTo("2020-01-31T08:00:00Z"),
      Code.FailedPrecondition,
    );
  },

  async "each run without a cursor sends all rows, with new keys"(place) {
    await place.run(fill(1, 3));
    await using runs = new Runs(place, {
      query: "-- notes\nselect note, ';' as mark from t; -- all of them",
    });
    const keys = new Set<string>();
    for (const _ of [1, 2]) {
      assertEquals(await runs.run(), Array(3).fill('{"note":"a","mark":";"}'));
      runs.keys.forEach((key) => keys.add(key));
    }
    assertEquals(keys.size, 6);
  },

  async "an interrupted result goes on after its last row, also among equal rows"(
    place,
  ) {
    await place.run(fill(1, 12_000));
    await using runs = new Runs(place, { query: "select id % 3 as id from t" });
    const first = await runs.ids(4_001), second = await runs.ids(5_002);
    assertEquals(
      [...first, ...second, ...await runs.ids()],
      range(1, 12_000).map((n) => n % 3),
    );
    assertEquals(runs.stage.logged, []);
  },

  async "a result that changes during an interruption loses no row, and is reported"(
    place,
  ) {
    await place.run(fill(1, 5));
    await using runs = new Runs(place, { query: `${query} order by id` });
    await runs.run(3);
    await place.run(`delete from t where id = 1; ${fill(0, 0)}`);
    const { message } = await rejection(runs.run(), Code.FailedPrecondition);
    assertMatch(message, /result changed meanwhile.*Run the load again/);
    await runs.restart();
    assertEquals(await runs.ids(3), [0, 2, 3]);
    await runs.restart();
    await place.run("update t set note = 'b' where id = 2");
    assertEquals(await runs.ids(), [2, 4, 5]);
    assertMatch(runs.stage.logged.join(), /result changed meanwhile/);
  },

  async "a reread of a changed result does not stop the source"(place) {
    await place.run(fill(1, 5));
    await using runs = new Runs(place, { query: `${query} order by id` });
    await runs.run(3);
    await place.run(`delete from t where id = 1; ${fill(0, 0)}`);
    runs.isReread = true;
    await runs.run();
    runs.isReread = false;
    assertEquals(await runs.ids(), [0, 2, 3, 4, 5]);
  },

  async "a late row and a changed row of the overlap arrive once"(place) {
    await place.run(
      insert({ 1: "07:00:00", 2: "08:00:00.000002", 3: "07:59:00" }),
    );
    await using runs = new Runs(place, byTime);
    assertEquals([await runs.ids(), await runs.ids()], [[1, 3, 2], []]);
    await place.run(
      insert({ 4: "08:00:00.000001", 5: "07:55:01", 6: "07:54:00" }),
    );
    await place.run("update t set note = 'changed' where id = 3");
    assertEquals([await runs.ids(), await runs.ids()], [[5, 3, 4], []]);
    const { cursor } = runs;
    await runs.run();
    assertEquals(runs.cursor, cursor, "an idle pass stores nothing");
  },

  async "a time in the future does not hide later rows"(place) {
    await place.run(insert({ 1: "08:00:00", 2: "2999-01-01 00:00:00" }));
    await using runs = new Runs(place, { ...byTime, overlap: "0s" });
    assertEquals(await runs.ids(), [1, 2]);
    await place.run(insert({ 3: "08:00:00", 4: "09:00:00" }));
    assertEquals([await runs.ids(), await runs.ids()], [[3, 4], []]);
  },

  async "rows without a cursor value arrive once, and the advice of the warning works"(
    place,
  ) {
    await place.run(insert({ 1: null, 2: "08:00:00" }));
    await using runs = new Runs(place, byTime);
    assertEquals([await runs.ids(), await runs.ids()], [[2, 1], []]);
    await place.run(
      `${
        insert({ 3: null })
      }; update t set at = '2020-01-31 09:00:00' where id = 1`,
    );
    assertEquals([await runs.ids(), await runs.ids()], [[1, 3], []]);
    assertEquals(runs.stage.logged.length, 1);
    assertMatch(runs.stage.logged[0]!, /NULL in "at".*coalesce/);
    await using advised = new Runs(place, {
      ...byTime,
      query: "select id, coalesce(at, '2020-01-01 00:00:00') as at from t",
    });
    assertEquals([await advised.ids(), advised.stage.logged], [[3, 2, 1], []]);
  },

  async "many rows with one value resume in their middle, with a bounded cursor"(
    place,
  ) {
    await place.run(fill(1, 20_000));
    await using runs = new Runs(place, { ...byTime, key: ["note", "id"] });
    assertEquals(await runs.ids(9_001), range(1, 9_001));
    assertEquals(textOf(runs.records[0]!.key), '{"note":"a","id":1}');
    assertEquals(
      [await runs.ids(), await runs.ids()],
      [range(9_002, 20_000), []],
    );
    assert(runs.cursor!.length < 100_000);
    await place.run(fill(20_001, 20_001));
    assertEquals(await runs.ids(), [20_001]);
    await place.run("update t set at = '2020-01-31 09:00:00' where id = 100");
    assertEquals(await runs.ids(), [97, 98, 99, 101, 102, 103, 104, 100]);
    assert(runs.cursor!.length < 200);
  },

  async "rows below the overlap resume after any row, and keep their keys"(
    place,
  ) {
    await place.run(fill(1, 9));
    const options = {
      query: "select id, id / 3 as third from t",
      cursor: "third",
      key: ["id"],
      overlap: 2,
    };
    await using whole = new Runs(place, options);
    await using steps = new Runs(place, options);
    await whole.run();
    for (const key of whole.keys) {
      await steps.run(1);
      assertEquals(steps.keys, [key]);
    }
    assertEquals([await steps.run(), steps.cursor], [[], whole.cursor]);
  },

  async "a key that is not unique loses no row, and a changed row gets another idempotency key"(
    place,
  ) {
    await place.run(fill(1, 2));
    await using runs = new Runs(place, {
      query: "select at, note from t",
      cursor: "at",
      key: ["at"],
    });
    const keys: string[] = [];
    for (
      const change of [
        "select 1",
        fill(3, 3),
        "update t set note = 'b' where id = 1",
      ]
    ) {
      await place.run(change);
      await runs.run();
      keys.push(...runs.keys);
    }
    assertEquals([keys.length, new Set(keys).size], [4, 4]);
  },

  async "an integer cursor reads rows back, and starts again after a restore"(
    place,
  ) {
    await place.run(`${fill(1, 1_500)}; delete from t where id in (10, 600)`);
    await using runs = new Runs(place, byId);
    assertEquals((await runs.ids()).length, 1_498);
    await place.run(
      `${fill(10, 10)}; ${fill(600, 600)}; ${fill(1_501, 1_501)}`,
    );
    assertEquals([await runs.ids(), await runs.ids()], [[600, 1_501], []]);
    await place.run(`delete from t; ${fill(1, 2)}`);
    assertEquals([await runs.ids(), await runs.ids()], [[1, 2], []]);
    assertMatch(runs.stage.logged.join(), /latest rows of the query are gone/);
  },

  async "another query starts at the first row, and another overlap does not"(
    place,
  ) {
    await place.run(insert({ 1: "07:00:00", 2: "08:00:00" }));
    await using runs = new Runs(place, byTime);
    await runs.run();
    for (
      const [change, ids] of [
        [{ overlap: "2h" }, []],
        [{ query: "select id, at from t" }, [1, 2]],
        [{ cursor: "id" }, [1, 2]],
      ] as const
    ) {
      await using changed = new Runs(place, { ...byTime, ...change });
      changed.cursor = runs.cursor;
      assertEquals(await changed.ids(), [...ids]);
    }
  },

  async "a text of a cursor stays text in the next statement"(place) {
    await place.run(`${fill(1, 1)}; update t set note = 'it''s \\ "é"; --'`);
    await using runs = new Runs(place, { ...byId, cursor: "note", overlap: 0 });
    assertEquals(await runs.ids(), [1]);
    await place.run("insert into t (id, note) values (2, 'z'), (3, 'a')");
    assertEquals(await runs.ids(), [2]);
  },

  async "apply refuses what cannot work, runs no query to its end, and names deletes"(
    place,
  ) {
    await place.run(`${fill(1, 1)}; create index t_id on t (id)`);
    for (
      const [options, words] of [
        [{ query: "select id, id from t" }, /two columns named "id"/],
        [{ query: "select * from nowhere" }, /nowhere/],
        [{
          query: "with gone as (delete from t returning *) select * from gone",
        }, /syntax error|data-modifying/],
        [
          { ...byTime, cursor: "nota" },
          /"cursor" has "nota".*did you mean "note"/,
        ],
        [{ ...byTime, key: ["uuid"] }, /"key" has "uuid"/],
        [{ ...byId, overlap: "5m" }, /"id" has no times.*overlap: 1000/],
      ] as const
    ) {
      const checking = new Runs(place, options).check();
      assertMatch(
        (await rejection(checking, Code.FailedPrecondition)).message,
        words,
      );
    }
    const endless =
      "with recursive s (id) as (select 1 union all select id + 1 from s) select * from s";
    for (
      const query of [
        endless,
        `select count(*) from (${endless}) as a`,
        `with a as materialized (${endless}) select a.id from a, a as b`,
      ]
    ) {
      assertEquals(await new Runs(place, { query }).check(), []);
    }
    assertMatch(
      (await new Runs(place, byTime).check())[1]!,
      /No index .* "at"/,
    );
    await place.run("create index t_at on t (at)");
    assertEquals((await new Runs(place, byTime).check()).length, 1);
    for (const more of [{ ...byId, overlap: 1_000 }, { every: "1m" }]) {
      const [warning] = await new Runs(place, { ...more, query: endless })
        .check();
      assertMatch(warning!, /sees no deletes/);
    }
  },
};

/** `timeType` is the declared type of the column `at`. */
export async function runSituations(
  t: Deno.TestContext,
  place: Place,
  timeType: string,
): Promise<void> {
  for (const [name, situation] of Object.entries(situations)) {
    await place.run(
      `drop table if exists t; create table t (id integer, at ${timeType}, note text)`,
    );
    await t.step(name, () => situation(place));
  }
}
