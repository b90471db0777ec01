/** Goal: a reset to a time moves all partitions of a cluster, and each step that a message advises works. */
import { assertEquals, assertMatch } from "@std/assert";
import { numbers } from "../../fixtures/drivers/open_reader.ts";
import { ReplacingApi } from "../../fixtures/mocks/replacing_api.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { onLoopback } from "../../fixtures/routers/hosted_router.ts";
import { RouterCluster } from "../../fixtures/routers/router_cluster.ts";
import { passingTime } from "../../fixtures/time/passing_time.ts";
import { until } from "../../fixtures/time/until.ts";
import { kafkaMissing, KafkaServer } from "../../fixtures/servers/kafka.ts";
import { natsMissing, NatsServer } from "../../fixtures/servers/nats.ts";

const options = { deno: onLoopback };
const all = numbers(48), later = all.slice(24);

testOrSkip(kafkaMissing ?? natsMissing, "a reset to a time", async (t) => {
  await using kafka = await KafkaServer.start();
  await using cluster = await RouterCluster.start(3, options);
  await using api = new ReplacingApi();
  const ctl = async (line: string): Promise<string> => {
    const { code, stdout, stderr } = await cluster.ctl(...line.split(" "));
    assertEquals(code, 0, stderr);
    return stdout + stderr;
  };
  const pipeline = (id: string, source: object, more = {}) =>
    JSON.stringify({
      id,
      enabled: true,
      stages: [
        {
          id: "in",
          connector: { kafka: { brokers: [kafka.address], ...source } },
        },
        { id: "out", connector: { http: { url: api.url } } },
      ],
      edges: ["in -> out"],
      ...more,
    });
  const arrive = async (wanted: readonly string[]): Promise<void> => {
    await until(() => wanted.every((each) => api.applied.includes(each)));
    assertEquals(api.applied.splice(0).sort(), wanted.toSorted());
  };
  await kafka.createTopic("orders", 12);
  await kafka.createTopic("other", 13);
  await kafka.produce("orders", all.slice(0, 24));
  const time = await passingTime();
  await kafka.produce("orders", later);

  await t.step(
    "moves busy and empty partitions of three routers, also over a kill",
    async () => {
      const reset = `offsets reset p/in --to ${time} --yes`;
      await cluster.apply(pipeline("p", { topics: ["o*"], group: "p" }));
      await arrive(all);
      assertMatch(await ctl(reset), /12 of p.in resumes at offset 0 of other/);
      await arrive(later);
      await kafka.produce("other", ["99"], 12);
      await arrive(["99"]);
      await ctl(`${reset} --partition 12`);
      await arrive(["99"]);
      const wrong = await cluster.ctl(...`${reset} --partition 13`.split(" "));
      assertMatch(wrong.stderr, /from 0 to 12, found 13/);

      await ctl("disable p --drain");
      await ctl(reset);
      await cluster.restart(cluster.nodes, options);
      await ctl("enable p");
      await arrive([...later, "99"]);
      assertEquals(JSON.parse(await ctl("gaps p -o json")), []);
      await ctl("delete p --force");
    },
  );

  await t.step(
    "does what an edit of since advises, also after a rename",
    async () => {
      await cluster.apply(pipeline("s", { topic: "orders" }));
      await arrive(all);
      const file = `${cluster.folder}/edited.yaml`;
      for (
        const [since, wanted] of [
          [time, later],
          ["2020-01-31T08:00:00+02:00", all],
        ] as const
      ) {
        await Deno.writeTextFile(
          file,
          pipeline("t", { topic: "orders", since }, { was: "s" }),
        );
        const said = await ctl(`apply -f ${file}`);
        await ctl(/conveyor (offsets reset t.in .*--yes)/.exec(said)![1]!);
        await arrive(wanted);
      }
      await ctl("delete t --force");
    },
  );

  await t.step(
    "passes a buffer that has just stored the same records",
    async () => {
      await using nats = await NatsServer.start();
      const buffer = { jetstream: { servers: [nats.address], stream: "b" } };
      const reset = `offsets reset b/in --to ${time} --yes`;
      const source = { topic: "orders" };
      await cluster.apply(pipeline("a", source, { buffer }));
      await arrive(all);
      await cluster.apply(pipeline("b", source, { buffer, was: "a" }));
      await ctl(reset);
      await until(() => new Set(api.applied).size >= later.length);
      await ctl("delete b --force");
      assertEquals(new Set(api.applied.splice(0)), new Set(later));
    },
  );
});
