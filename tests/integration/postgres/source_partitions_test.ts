/** The keys and old values in the changes of partitioned tables, against a real server. */
import { assertEquals } from "@std/assert";
import { stageOf, textOf } from "../../fixtures/drivers/direct_stage.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { shortenPolls } from "../../fixtures/time/short_polls.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { openSource } from "./slot.ts";

shortenPolls();

testOrSkip(postgresMissing, "postgres source on partitions", async (t) => {
  await using server = await PostgresServer.start();

  /** The key, `before` and `after` of the changes. The table `t` has the partitions `a` and `b`. */
  async function changesOf(identities: string, changes: string, count: number) {
    await server.sql.unsafe(`drop table if exists t;
      create table t (id int not null, part text not null, code int not null, note text)
        partition by list (part);
      create table a partition of t for values in ('a');
      create table b (note text, code int not null, part text not null, id int not null);
      alter table t attach partition b for values in ('b');
      alter table t alter note set storage external;
      ${identities}`);
    await using source = await openSource(server, stageOf(), { tables: ["t"] });
    await server.sql.unsafe(changes);
    const records = await source.take(count);
    const resumed = await source.take(1, records.at(-2)!.cursor);
    assertEquals(resumed, records.slice(-1));
    return records.map(({ key, payload }) => {
      const { before, after } = JSON.parse(textOf(payload));
      return [textOf(key), before, after];
    });
  }
  const rowA = { id: 1, part: "a", code: 7, note: null };
  const rowB = { id: 2, part: "b", code: 8, note: null };
  const insertAndDelete =
    "insert into t values (1, 'a', 7), (2, 'b', 8); delete from t";
  const keysOnPartitions =
    "alter table a add primary key (id); alter table b add primary key (id)";

  await t.step("takes the key from the partitions", async () => {
    assertEquals(await changesOf(keysOnPartitions, insertAndDelete, 4), [
      ['{"id":1}', null, rowA],
      ['{"id":2}', null, rowB],
      ['{"id":1}', { id: 1 }, null],
      ['{"id":2}', { id: 2 }, null],
    ]);
  });

  await t.step("invents no NULL if only the table is FULL", async () => {
    const changes = await changesOf(
      `${keysOnPartitions}; alter table t replica identity full`,
      "insert into t values (1, 'a', 7, repeat('x', 9000)); update t set id = 3",
      2,
    );
    assertEquals(changes[1], [
      '{"id":3}',
      { id: 1 },
      { id: 3, part: "a", code: 7 },
    ]);
  });

  await t.step("keeps the old row of a partition that is FULL", async () => {
    const changes = await changesOf(
      "alter table t add primary key (id, part); alter table a replica identity full",
      insertAndDelete,
      4,
    );
    assertEquals(changes.slice(2), [
      ['{"id":1,"part":"a"}', rowA, null],
      ['{"id":2,"part":"b"}', { id: 2, part: "b" }, null],
    ]);
  });

  await t.step("gives a delete the key of its own partition", async () => {
    const changes = await changesOf(
      "alter table a add primary key (id); alter table b add primary key (code)",
      insertAndDelete,
      4,
    );
    assertEquals(changes.slice(2), [
      ['{"id":1}', { id: 1 }, null],
      ['{"code":8}', { code: 8 }, null],
    ]);
  });
});
