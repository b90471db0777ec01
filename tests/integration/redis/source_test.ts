/** The `redis` source: its records and its gaps. */
import {
  assertEquals,
  assertMatch,
  assertNotEquals,
  assertRejects,
} from "@std/assert";
import { driver as sourceDriver } from "../../../lib/connectors/redis/source.ts";
import { Reading, stageOf } from "../../fixtures/drivers/direct_stage.ts";
import { fixedRests } from "../../fixtures/drivers/fixed_rests.ts";
import {
  assertRead,
  numbers,
  openReader,
  payloadsOf,
  placeAt,
  readAfter,
} from "../../fixtures/drivers/open_reader.ts";
import { sourceOptions, test } from "./trial.ts";

test("redis source reports a deleted or recreated stream, but not another one", async (server) => {
  await server.use((redis) => redis.xadd("orders", "1", "payload", "old"));
  await using reader = await openReader(sourceDriver, sourceOptions(server));
  await using reading = new Reading(reader);
  const [old] = await reading.take(1);
  await server.use((redis) => redis.del("orders"));
  await assertRejects(() => reading.next());
  await using missing = new Reading(reader, old!.cursor);
  await assertRejects(() => missing.next(), Error, "no stream");
  assertEquals(missing.gaps.length, 1);
  await server.use((redis) =>
    redis.multi().xadd("orders", "1", "payload", "a").xadd(
      "other",
      "1",
      "payload",
      "c",
    ).exec()
  );
  const [fresh] = await assertRead(reader, old, /created again/, ["a"]);
  assertNotEquals(fresh!.id, old!.id);
  await using other = await openReader(
    sourceDriver,
    sourceOptions(server, { stream: "other" }),
  );
  await assertRead(other, fresh, "no gap", ["c"]);
});

test("redis source reports a restore, and reads ids that are used again", async (server) => {
  const add = (id: string, text: string) =>
    server.use((redis) => redis.xadd("orders", id, "payload", text));
  await add("1", "kept");
  await using reader = await openReader(sourceDriver, sourceOptions(server));
  await readAfter(reader, undefined, 1);
  const restore = server.backUp();
  await add("5", "forgotten");
  const [, forgotten] = await readAfter(reader, undefined, 2);
  await restore();
  await add("2", "new");
  await assertRead(reader, forgotten, /lost its latest/, ["kept", "new"]);
});

test("redis source reports a restore that a higher id hides", async (server) => {
  const add = (id: string) =>
    server.use((redis) => redis.xadd("orders", id, "payload", id));
  await add("1");
  await using reader = await openReader(sourceDriver, sourceOptions(server));
  await readAfter(reader, undefined, 1);
  const restore = server.backUp();
  for (const id of ["5", "6", "7"]) await add(id);
  const read = await readAfter(reader, undefined, 4);
  await restore();
  for (const id of ["2", "9"]) await add(id);
  await using reading = new Reading(reader, read.at(-1)!.cursor);
  await reading.until(/lost its latest/);
  assertEquals(payloadsOf(await reading.take(3)), ["1", "2", "9"]);
});

test("redis source lists the fields of an entry that repeats a name", async (server) => {
  await server.use((redis) => redis.xadd("orders", "1", "a", "1", "a", "2"));
  await using reader = await openReader(sourceDriver, sourceOptions(server));
  const read = await readAfter(reader, undefined, 1);
  assertEquals(payloadsOf(read), ['{"a":"2"}']);
  assertEquals(read[0].metadata["redis.all_fields"], '[["a","1"],["a","2"]]');
});

test("redis source shows that it works while it is idle", async (server) => {
  await server.use((redis) => redis.xadd("orders", "MAXLEN", 0, "*", "a", "1"));
  await using reader = await openReader(sourceDriver, sourceOptions(server));
  await using reading = new Reading(reader);
  await reading.next();
  await reading.idle();
});

test("redis source gives its records the type of the option", async (server) => {
  await server.use((redis) => redis.xadd("orders", "*", "a", "1"));
  await using reader = await openReader(
    sourceDriver,
    sourceOptions(server, { record_type: "order" }),
  );
  assertEquals((await readAfter(reader, undefined, 1))[0]!.recordType, "order");
});

test("redis source reports lost entries, but not entries that were trimmed after it read them", async (server) => {
  const add = (length: number, ...ids: number[]) =>
    server.use(async (redis) => {
      for (const id of ids) {
        await redis.xadd("orders", "MAXLEN", length, id, "payload", id);
      }
    });
  const lost = () =>
    reading.gaps.splice(0).map(({ what }) =>
      /deleted (\d+) entries/.exec(what)?.[1]
    );
  await using reader = await openReader(sourceDriver, sourceOptions(server));
  await add(2, 1, 2, 9);
  await using reading = new Reading(reader);
  await reading.take(2);
  await add(2, 10, 20);
  const [, last] = await reading.take(2);
  assertEquals(lost(), []);

  await add(2, 30, 40, 50, 100, 110);
  const rest = await reading.take(2);
  assertEquals([payloadsOf(rest), lost()], [["100", "110"], ["3"]]);
  await assertRead(reader, last, /deleted 3 entries/, ["100", "110"]);
  const withoutCount = { cursor: rest[0]!.cursor.replace(/ \d+$/, "") };
  await assertRead(reader, withoutCount, "no gap", ["110"]);

  await add(9, 120, 130);
  await server.use((redis) => redis.xdel("orders", "110-0", "120-0"));
  assertEquals([payloadsOf(await reading.take(1)), lost()], [["130"], ["1"]]);

  await add(0, 140, 150);
  const afterLoss = await reading.next();
  assertEquals(lost(), ["2"]);
  await add(1, 160);
  await assertRead(reader, afterLoss, "no gap", ["160"]);
});

test("redis source warns once and reads on if its login may not count entries", async (server) => {
  await server.use(async (redis) => {
    for (const id of [1, 2]) await redis.xadd("orders", id, "payload", id);
    const rights = "+type +xread +xgroup -xinfo +xinfo|groups".split(" ");
    await redis.acl("SETUSER", "reader", "on", ">secret", "~*", ...rights);
  });
  const stage = stageOf();
  await using reader = await openReader(
    sourceDriver,
    sourceOptions(server, { username: "reader", password: "secret" }),
    stage,
  );
  assertEquals(payloadsOf(await readAfter(reader, undefined, 2)), ["1", "2"]);
  assertEquals(stage.logged.length, 1);
  assertMatch(stage.logged[0]!, /XINFO STREAM/);
});

test("redis source reports only the entries that are deleted after a reset to a time", async (server) => {
  const options = sourceOptions(server), first = 1_700_000_000_000;
  const at = (ms: number) =>
    placeAt(sourceDriver, options, new Date(first + ms).toISOString());
  await server.use((redis) => redis.xadd("orders", "7", "payload", "own"));
  await assertRejects(() => at(0), Error, 'ids must be times, found "7-0"');
  await server.use(async (redis) => {
    for (const n of [0, 1, 2, 3, 4, 5]) {
      await redis.xadd("orders", `${first + n}`, "payload", `${n}`);
    }
    await redis.xdel("orders", "7", `${first}`, `${first + 4}`);
  });
  await using reader = await openReader(sourceDriver, options);
  await assertRead(reader, await at(0), "no gap", ["1", "2", "3", "5"]);
  const place = await at(2);
  await assertRead(reader, place, "no gap", ["2", "3", "5"]);
  await server.use((redis) => redis.xtrim("orders", "MAXLEN", 1));
  await assertRead(reader, place, /deleted 2 entries/, ["5"]);
});

test("redis source rests only at the end of its stream, and not if the stream keeps few entries", async (server) => {
  const texts = numbers(1_200);
  await server.use((redis) =>
    Promise.all(texts.map((text) => redis.xadd("orders", "*", "payload", text)))
  );
  const restsOf = async (options: object, expected: string[]) => {
    using rests = fixedRests(1);
    await using reader = await openReader(
      sourceDriver,
      sourceOptions(server, options),
    );
    const records = await readAfter(reader, undefined, expected.length);
    assertEquals(payloadsOf(records), expected);
    return rests.after.length;
  };
  assertEquals(await restsOf({}, texts), 1);
  assertEquals(await restsOf({ collect: false }, texts), 0);
  await server.use((redis) => redis.xtrim("orders", "MAXLEN", 10));
  assertEquals(await restsOf({}, texts.slice(-10)), 0);
});
