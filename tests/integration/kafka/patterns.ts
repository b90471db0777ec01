/** The option `topics`. */
import { assertEquals, assertMatch, assertRejects } from "@std/assert";
import { wordsOf } from "../../../lib/connectors/connectors.ts";
import { Reading, textOf } from "../../fixtures/drivers/direct_stage.ts";
import { payloadsOf } from "../../fixtures/drivers/open_reader.ts";
import { until } from "../../fixtures/time/until.ts";
import {
  allowOnlyDescribe,
  checkSource,
  readerOf,
  readToEnd,
  type Situations,
} from "./trial.ts";

export const patternSituations: Situations = {
  "reads matching topics, with the cursors and keys of a single topic": async (
    server,
  ) => {
    await Promise.all(["shop.a", "shop.b", "shop.tmp", "shopXc"].map(
      async (topic) => {
        await server.createTopic(topic, topic === "shop.b" ? 3 : 1);
        await server.produce(topic, [`${topic} 0`, `${topic} 1`], 0);
      },
    ));
    const given = { topics: ["shop.*", "__*"], exclude: ["*.tmp"] };
    assertEquals(await checkSource(server, given), [
      'No topic that the login may see matches "__*" yet',
    ]);
    await using reader = await readerOf(server, given);
    await using single = await readerOf(server, { topic: "shop.a" });
    const [all, one] = await Promise.all([
      readToEnd(reader),
      readToEnd(single),
    ]);
    assertEquals(await reader.partitions!(), 3);
    assertEquals(all.payloads, [
      "shop.a 0",
      "shop.a 1",
      "shop.b 0",
      "shop.b 1",
    ]);
    assertEquals(
      all.records.filter(({ metadata }) =>
        metadata!["kafka.topic"] === "shop.a"
      )
        .map(({ id }) => id),
      one.records.map(({ id }) => id),
    );
    assertMatch(
      wordsOf(all.cursor!)!,
      /^at offset 2 of shop\.., 2 of shop\..$/,
    );

    const { signal } = new AbortController();
    await Promise.all(all.records.map(async ({ cursor }, at) => {
      const rest = payloadsOf(all.records.slice(at + 1)).sort();
      const [{ payloads }, { amount }] = await Promise.all([
        readToEnd(reader, { cursor }),
        reader.lag!.measure(new Map([[0, cursor], [2, undefined]]), signal),
      ]);
      assertEquals([payloads, amount], [rest, rest.length]);
    }));
    const [widened, narrowed] = await Promise.all([
      readToEnd(reader, { cursor: one.records[0]!.cursor }),
      readToEnd(single, { cursor: all.cursor }),
    ]);
    assertEquals([widened.payloads, widened.gaps], [all.payloads.slice(1), []]);
    assertEquals([narrowed.payloads, narrowed.gaps], [[], []]);
  },

  "finds a new topic while it runs, and reports a deleted topic once": async (
    server,
  ) => {
    await using reader = await readerOf(server, { topics: ["live.*"] });
    await using reading = new Reading(reader);
    await reading.idle();
    await Promise.all(["live.a", "live.b"].map(async (topic) => {
      await server.createTopic(topic);
      await server.produce(topic, [topic]);
    }));
    let hasBoth = false;
    const taking = reading.take(2).finally(() => hasBoth = true);
    await until(async () => await reader.partitions!() === 1 && hasBoth);
    const records = await taking;
    assertEquals(payloadsOf(records).sort(), ["live.a", "live.b"]);

    await server.deleteTopic("live.a");
    const stopped = await readToEnd(reader, { cursor: records[1]!.cursor });
    assertMatch(stopped.gaps.join("|"), /^[^|]*"live.a" was deleted[^|]*$/);
    assertMatch(stopped.cursor!, /^live\.b=\S+$/);
    await reading.until(/"live.a" was deleted/);
    await server.produce("live.b", ["later"]);
    assertEquals(payloadsOf(await reading.take(1)), ["later"]);
  },

  "reads the other topics while one topic fails, but does not end": async (
    server,
  ) => {
    await Promise.all(
      ["mixed.open", "mixed.shut"].map((name) => server.createTopic(name)),
    );
    await allowOnlyDescribe(server, "mixed.shut");
    const given = { topics: ["mixed.*"] };
    await until(async () =>
      (await checkSource(server, given).then(String, String))
        .includes('"mixed.shut": the login lacks the right "Read"')
    );
    await using reader = await readerOf(server, given);
    await using reading = new Reading(reader);
    const taking = reading.take(1);
    await assertRejects(() => readToEnd(reader), Error, "mixed.shut");
    await until(() =>
      /mixed\.shut.*AUTHORIZATION/.test(reader.skipped!() ?? "")
    );
    await server.produce("mixed.open", ["passes"]);
    assertEquals(textOf((await taking)[0]!.payload), "passes");
  },
};
