/** The steps that bound the round trips of a sink, for PostgreSQL and MySQL. */
import { assertEquals, assertMatch } from "@std/assert";
import { assertTrips, type Link } from "../../fixtures/net/link.ts";
import type { Trial } from "./created_tables.ts";

/** The round trips of `work` without those of logins, which a timer also causes. The link must have no TLS. */
export async function statementTrips(
  link: Link,
  work: () => Promise<unknown>,
): Promise<string[]> {
  const login =
    /^(connect|\/)$|^p |user \w+ database|_client_name|^\S? ?(set session|select version)/;
  return (await link.tripsOf(work)).filter((trip) => !login.test(trip));
}

export async function distanceSteps(
  t: Deno.TestContext,
  { open, rows }: Trial,
  link: Link,
): Promise<void> {
  const tables = Array.from({ length: 12 }, (_, n) => `far${n}`);
  const batchOf = (id: number) =>
    tables.map((to) => `{"to":"${to}","id":${id}}`);
  const idsOf = (table: string) => rows(`select id from ${table} order by id`);
  await rows("create table far0 (id int primary key)");
  for (const table of tables.slice(1)) {
    await rows(
      `create table ${table} (id int primary key, foreign key (id) references far0 (id))`,
    );
  }
  const options = { create: false, unknown_fields: "ignore" };

  await t.step(
    "a sink starts in two round trips, and a batch takes two",
    async () => {
      const trips = await statementTrips(link, async () => {
        await using sink = await open("far0", options);
        for (const id of [-1, -2]) {
          assertEquals(await sink.write([`{"id":${id}}`]), ["ok"]);
        }
      });
      assertTrips(trips, 2 + 2 * 2);
      await rows("delete from far0");
    },
  );

  await using sink = await open("{{json.to}}", options);

  await t.step(
    "the tables of a batch share two round trips, in their order",
    async () => {
      const first = await statementTrips(link, () => sink.write(batchOf(1)));
      assertTrips(first, 2 * tables.length + 2);
      assertTrips(await statementTrips(link, () => sink.write(batchOf(2))), 2);
      for (const table of tables) assertEquals(await idsOf(table), ["1", "2"]);
    },
  );

  await t.step(
    "a bad record or a missing table harms no other table",
    async () => {
      const batch = batchOf(3);
      const refused = await sink.write([...batch, '{"to":"far5","id":1}']);
      assertMatch(refused.pop()!, /refused the row/);
      const unfit = await sink.write([
        ...batchOf(4),
        '{"to":"far7"}',
        '{"to":"none","id":1}',
      ]);
      assertMatch(unfit.pop()!, /does not exist/);
      assertMatch(unfit.pop()!, /must have a value/);
      assertEquals(new Set([...refused, ...unfit]), new Set(["ok"]));
      for (const table of tables) {
        assertEquals(await idsOf(table), [
          "1",
          "2",
          "3",
          "4",
        ]);
      }
    },
  );

  await t.step("a table that has changed gets its new column", async () => {
    await rows("alter table far9 add note text");
    const batch = batchOf(5).map((it) => it.replace("}", ',"note":"new"}'));
    assertEquals(new Set(await sink.write(batch)), new Set(["ok"]));
    assertEquals(await rows("select note from far9 where id = 5"), ["new"]);
    for (const table of tables) assertEquals((await idsOf(table)).length, 5);
  });
}
