/** Partitions that come and go, and the rows that an archive keeps. */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import type { Trial } from "../trial.ts";
import { becomes, type Scenarios, started, texts } from "./shop.ts";

export const partitions: Scenarios = {
  async "an archive loses no row of a partition without a simple condition"(
    trial,
  ) {
    const { source, target } = trial;
    await source.unsafe(
      `create table words (word text primary key, n text) partition by range (word);
      create table words_a partition of words for values from ('a') to ('m');
      create table words_m partition of words for values from ('m') to ('x');
      create table words_rest partition of words default;
      insert into words values ('ant', '1'), ('mole', '2'), ('yak', '3')`,
    );
    await trial.apply({ source: { old_partitions: "keep" } });
    await trial.equal();
    await source`drop table words_a`;
    assertStringIncludes(
      await trial.ctl("verify", trial.id, "--repair"),
      "may be of old partitions: public.words_a",
    );
    await source`drop table words_rest`;
    await source`alter table words alter n type int using n::int + 1`;
    await trial.equal();
    const saved = await texts(
      target,
      "select name from conveyor.set_aside order by id",
    );
    assertEquals(
      await texts(
        target,
        saved.map((name) => `select t::text from ${name} t`).join(
          " union all ",
        ),
      ),
      ["(ant,1)", "(yak,3)"],
    );
  },

  async "a table becomes a partition while the publication still lists it"(
    trial,
  ) {
    const { source, target } = trial;
    await mirrorUnattached(trial);
    await source.unsafe(
      `create function refuse() returns event_trigger language plpgsql as $$ begin raise lock_not_available; end $$;
      create event trigger busy on ddl_command_start when tag in ('ALTER PUBLICATION') execute function refuse();
      alter table events attach partition events_1 for values in (1, 2); insert into events values (2)`,
    );
    await becomes(target, "select month::text from events order by 1", [
      "1",
      "2",
    ]);
    await source`alter table events detach partition events_1`;
    await source`drop event trigger busy`;
    await trial.equal();
  },

  async "a table keeps the rows that it got as a partition for a short time"(
    trial,
  ) {
    await mirrorUnattached(trial);
    await trial.source.unsafe(
      `alter table events attach partition events_1 for values in (1, 2);
      insert into events values (2); alter table events detach partition events_1`,
    );
    await trial.equal();
  },

  async "a table is empty if it was truncated as a partition"(trial) {
    await mirrorUnattached(trial);
    await trial.source.unsafe(
      `alter table events attach partition events_1 for values in (1, 2);
      truncate events; alter table events detach partition events_1`,
    );
    await trial.equal();
  },

  async "apply warns of a partition that is named beside its table"(trial) {
    await started(
      trial,
      `create table events (month int primary key, note text) partition by list (month);
      create table events_1 partition of events for values in (1, 2)`,
      "insert into events values (1)",
    );
    const tables = ["events", "events_1"];
    assertStringIncludes(
      await trial.refusal({
        source: { tables, exclude_columns: ["public.events_1.note"] },
      }),
      "matches no column",
    );
    assertStringIncludes(
      await trial.apply({ source: { tables } }),
      "events_1 arrive only as rows of",
    );
    await trial.equal();
    const output = await trial.apply({ source: { tables: ["events"] } });
    assert(!output.includes("arrive only"), output);
    await trial.source`insert into events values (2)`;
    await trial.equal();
  },

  async "partitions come and go as at the source"(trial) {
    const { source, target } = trial;
    await started(
      trial,
      `create table events (id int, month int, primary key (id, month)) partition by list (month);
      create table events_1 partition of events for values in (1);
      create table events_2 partition of events for values in (2);
      create table notes (id int primary key, event int, month int, foreign key (event, month) references events on delete cascade)`,
      "insert into events values (1, 1), (2, 2); insert into notes values (1, 2, 2)",
    );
    await trial.apply();
    await trial.equal();
    await source.unsafe(`alter table events detach partition events_1;
      create table events_3 partition of events for values in (3); insert into events values (3, 3)`);
    await becomes(
      target,
      "select tableoid::regclass from events order by id",
      ["events_2", "events_3"],
    );
    await trial.equal();
  },
};

/** Mirrors `events`, and a table `events_1` that can become its partition. */
async function mirrorUnattached(trial: Trial): Promise<void> {
  await started(
    trial,
    `create table events (month int primary key) partition by list (month);
      create table events_1 (like events including all)`,
    "insert into events_1 values (1)",
  );
  await trial.apply();
  await trial.equal();
}
