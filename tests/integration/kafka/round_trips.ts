/** What the sink writes and the source reads back. */
import { Buffer } from "node:buffer";
import { Producer } from "@platformatic/kafka";
import { assertEquals } from "@std/assert";
import { textOf } from "../../fixtures/drivers/direct_stage.ts";
import { payloadsOf } from "../../fixtures/drivers/open_reader.ts";
import { Drivers, keyed, type Situations, take } from "./trial.ts";

export const roundTripSituations: Situations = {
  "keeps keys, headers, times and tombstones": async (server) => {
    await using drivers = new Drivers(server);
    await server.createTopic("parts");
    await using sink = await drivers.sink("parts", {
      idempotency_header: "once",
    });
    const metadata = {
      tier: "göld",
      empty: "",
      "kafka.base64.raw": "/wA=",
      "kafka.header.kafka.topic": "first",
    };
    const eventTime = {
      seconds: BigInt(Math.floor(Date.now() / 1_000) - 60),
      nanos: 5e6,
    };
    await sink.write([
      {
        ...keyed("k", "v"),
        metadata: { ...metadata, "kafka.offset": "9" },
        eventTime,
      },
      { ...keyed("k", ""), metadata: { "kafka.tombstone": "true" } },
      "",
      "last",
    ]);
    const records = await take(drivers.reader("parts"), 3);
    const first = records[0]!;
    assertEquals([textOf(first.key), first.eventTime], ["k", eventTime]);
    assertEquals(first.metadata, {
      ...metadata,
      once: "30",
      "kafka.topic": "parts",
      "kafka.partition": "0",
      "kafka.offset": "0",
    });
    assertEquals(records.map(({ metadata }) => metadata!["kafka.tombstone"]), [
      undefined,
      "true",
      undefined,
    ]);
    const skipping = drivers.reader("parts", { tombstones: "skip" });
    assertEquals(payloadsOf(await take(skipping, 3)), ["v", "", "last"]);
    const since = new Date(Number(eventTime.seconds + 1n) * 1_000)
      .toISOString();
    assertEquals(
      await take(drivers.reader("parts", { since }), 2),
      records.slice(1),
    );
  },

  "writes and reads every compression, and resumes inside a batch": async (
    server,
  ) => {
    await using drivers = new Drivers(server);
    const codecs = ["gzip", "snappy", "lz4", "zstd"];
    const values = Array.from(
      { length: 2_000 },
      (_, n) => `${n} `.repeat(60),
    );
    for (const [at, compression] of codecs.entries()) {
      // The broker unpacks the messages, and packs them with its own encoder of another codec.
      await server.createTopic(compression, 1, {
        "compression.type": codecs.at(at - 1)!,
      });
      await using sink = await drivers.sink(compression, { compression });
      await sink.write(values);
      const head = await take(drivers.reader(compression), 7);
      const tail = await take(
        drivers.reader(compression),
        1_993,
        head.at(-1)!.cursor,
      );
      assertEquals(payloadsOf([...head, ...tail]), values);
    }
  },

  "keeps times of one batch that are years apart": async (server) => {
    await using drivers = new Drivers(server);
    await server.createTopic("times", 1, { "retention.ms": "-1" });
    await using sink = await drivers.sink("times");
    const times = [10n ** 9n, 1n, 15n * 10n ** 8n].map((seconds) => ({
      seconds,
      nanos: 1e6,
    }));
    await sink.write(times.map((eventTime) => ({ eventTime })));
    const records = await take(drivers.reader("times"), 3);
    assertEquals(records.map(({ eventTime }) => eventTime), times);
  },

  "gives the present time to a message that has expired": async (server) => {
    await using drivers = new Drivers(server);
    await server.createTopic("aged", 1, { "retention.ms": "3600000" });
    const now = BigInt(Math.floor(Date.now() / 1_000));
    const times = [now - 600n, 1_000n].map((seconds) => ({
      eventTime: { seconds, nanos: 0 },
    }));
    await using sink = await drivers.sink("aged");
    await sink.write(times);
    await using exact = await drivers.sink("aged", { timestamp: "event_time" });
    await exact.write(times);
    const read = await take(drivers.reader("aged"), 4);
    assertEquals(
      read.map(({ eventTime: { seconds } }) => seconds >= now || seconds),
      [now - 600n, true, now - 600n, 1_000n],
    );
  },

  "copies repeated headers, headers without a value, and an empty key": async (
    server,
  ) => {
    await using drivers = new Drivers(server);
    for (const topic of ["odd", "odd_copy"]) await server.createTopic(topic);
    const sent = [["hop", "shop"], ["retry", null], ["hop", "billing"]];
    const producer = new Producer(server.client);
    const headers = new Map(
      sent.map((pair) => pair.map((each) => each && Buffer.from(each))),
    );
    const [key, value] = [Buffer.of(), Buffer.from("v")];
    await producer.send({ messages: [{ topic: "odd", key, value, headers }] })
      .finally(() => producer.close());
    const [{ metadata }] = await take(drivers.reader("odd"), 1);
    await using sink = await drivers.sink("odd_copy");
    await sink.write([
      { metadata },
      { metadata: { ...metadata, hop: "masked" } },
    ]);
    const [copy, masked] = await take(drivers.reader("odd_copy"), 2);
    assertEquals(copy.metadata, {
      hop: "billing",
      retry: "",
      "kafka.all_headers": JSON.stringify(sent),
      "kafka.empty_key": "true",
      "kafka.topic": "odd_copy",
      "kafka.partition": "0",
      "kafka.offset": "0",
    });
    assertEquals(
      JSON.parse(masked.metadata["kafka.all_headers"]),
      [["retry", null], ["hop", "masked"]],
    );
  },
};
