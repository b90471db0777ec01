/** The option `group`: the start at the offsets of another consumer, and the commits. */
import { Consumer } from "@platformatic/kafka";
import { assertEquals, assertMatch } from "@std/assert";
import { Reading, stageOf } from "../../fixtures/drivers/direct_stage.ts";
import { numbers } from "../../fixtures/drivers/open_reader.ts";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";
import {
  allowOnlyDescribe,
  checkSource,
  readerOf,
  readToEnd,
  type Situations,
} from "./trial.ts";

export const groupSituations: Situations = {
  "starts where another consumer is, and commits when that consumer has left":
    async (server) => {
      const topic = "moved", group = "billing", stage = stageOf();
      await server.createTopic(topic, 2);
      await server.produce(topic, numbers(4), 0);
      await server.produce(topic, ["unread"], 1);
      assertEquals(await checkSource(server, { topic, group }), []);
      const other = new Consumer({ ...server.client, groupId: group });
      await using _ = { [Symbol.asyncDispose]: () => other.close() };
      await other.joinGroup({});
      await other.commit({
        offsets: [{ topic, partition: 0, offset: 2n, leaderEpoch: -1 }],
      });
      assertMatch(
        (await checkSource(server, { topic, group })).join("|"),
        /^The group "billing" has members[^|]*$/,
      );

      await using reader = await readerOf(server, { topic, group }, stage);
      const cursors = new Map([[0, undefined], [1, undefined]]);
      const [lag, second] = await Promise.all([
        reader.lag!.measure(cursors, new AbortController().signal),
        readToEnd(reader, { partition: 1 }),
      ]);
      assertEquals([lag.amount, second.payloads], [3, ["unread"]]);
      await using reading = new Reading(reader);
      const [record] = await reading.take(1);
      assertEquals(record!.metadata!["kafka.offset"], "2");
      await reader.stored!(0, record!.cursor);
      await until(() =>
        stage.logged.some((line) => /has members.*overwrites/.test(line))
      );
      await other.close();
      await until(async () => await server.committed(group, topic) === 3);
    },

  "reports an offset of the group that the log does not have": async (
    server,
  ) => {
    const topic = "strayed";
    await server.createTopic(topic);
    await server.produce(topic, numbers(4));
    await server.admin.deleteRecords({
      topics: [{ name: topic, partitions: [{ partition: 0, offset: 2n }] }],
    });
    const cases = [
      [1, /deleted the offsets 1 to 1/],
      [9, /from offset 9 to 2/],
    ] as const;
    for (const [offset, gap] of cases) {
      const group = `strayed ${offset}`;
      await using reader = await readerOf(server, { topic, group });
      const { cursor } = await readToEnd(reader);
      await reader.stored!(0, cursor!.replace(/\d+$/, `${offset}`));
      await until(async () => await server.committed(group, topic) === offset);
      const { payloads, gaps } = await readToEnd(reader);
      assertEquals(payloads, ["2", "3"]);
      assertMatch(gaps.join(), gap);
    }
  },

  "does not set the group back in a reread": async (server) => {
    const topic = "reread", group = "reread";
    await server.createTopic(topic);
    await server.produce(topic, ["a"]);
    await using reader = await readerOf(server, { topic, group });
    const { cursor } = await readToEnd(reader);
    await server.produce(topic, ["b"]);
    await reader.stored!(0, (await readToEnd(reader, { cursor })).cursor!);
    await until(async () => await server.committed(group, topic) === 2);
    const { payloads } = await readToEnd(reader, { cursor, isReread: true });
    assertEquals([payloads, await server.committed(group, topic)], [["b"], 2]);
  },

  "warns if it starts at the offset of another source": async (server) => {
    const topic = "twice", group = "twice";
    const [own, other] = [stageOf("own"), stageOf("other")];
    await server.createTopic(topic);
    await server.produce(topic, ["a"]);
    await using reader = await readerOf(server, { topic, group }, own);
    await reader.stored!(0, (await readToEnd(reader)).cursor!);
    await until(async () => await server.committed(group, topic) === 1);
    await using second = await readerOf(server, { topic, group }, other);
    for (const each of [reader, second, second]) {
      assertEquals((await readToEnd(each)).payloads, []);
    }
    assertEquals([own.logged, other.logged.length], [[], 1]);
    assertMatch(other.logged[0]!, /Messages skipped.*"own\/stage"/s);
    assertEquals([own.omitted, other.omitted], [[], ["shared_group"]]);
  },

  "warns of a login that may not commit to the group": async (server) => {
    const topic = "watched", group = "watched";
    await server.createTopic(topic);
    await allowOnlyDescribe(server, group, "GROUP");
    await until(async () =>
      /lacks the right "Read"/.test(
        `${await checkSource(server, { topic, group })}`,
      )
    );
  },

  "commits only settled offsets, and reads again after a reset": async (
    server,
  ) => {
    const topic = "settled", group = "settled";
    await server.createTopic(topic);
    await server.produce(topic, numbers(3));
    const kafka = { brokers: [server.address], topic, group };
    await using router = await HostedRouter.start();
    const path = `${router.folder}/out.txt`;
    await router.apply(JSON.stringify({
      id: "p",
      enabled: true,
      stages: [
        { id: "in", connector: { kafka } },
        { id: "out", connector: { file: { path, format: "text" } } },
      ],
      edges: ["in -> out"],
    }));
    await until(async () => await server.committed(group, topic) === 3);
    const lines = () => Deno.readTextFileSync(path).split("\n").slice(0, -1);
    assertEquals(lines(), numbers(3));
    const reset = await router.ctl(
      "offsets",
      "reset",
      "p/in",
      "--to",
      "earliest",
      "--yes",
    );
    assertEquals(reset.code, 0, reset.stderr);
    await until(() => lines().length === 6);
  },

  "once reads all matching topics, and Kafka's own tool shows the lag": async (
    server,
  ) => {
    await Promise.all([
      server.createTopic("run.a", 2),
      server.createTopic("run.b"),
    ]);
    await server.produce("run.a", ["a"], 1);
    await server.produce("run.b", ["b"]);
    const kafka = {
      brokers: [server.address],
      topics: ["run.*"],
      group: "run",
    };
    using folder = new OnceFolder().pipeline({
      in: { connector: { kafka } },
      out: { connector: { file: { path: "out.txt", format: "text" } } },
    });
    await folder.once();
    assertEquals(folder.lines("out.txt").sort(), ["a", "b"]);
    await server.produce("run.b", ["c", "d"]);
    assertMatch(await server.describeGroup("run"), /run\.b +0 +1 +3 +2 /);
  },
};
