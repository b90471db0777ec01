/** The sink at refused messages, added partitions and lost answers. */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { Code } from "../../../lib/base/errors.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import { Reading, textOf } from "../../fixtures/drivers/direct_stage.ts";
import { payloadsOf } from "../../fixtures/drivers/open_reader.ts";
import { until } from "../../fixtures/time/until.ts";
import { Drivers, keyed, type Situations, take } from "./trial.ts";

export const writeSituations: Situations = {
  "refuses only the bad records, in the broker's words": async (server) => {
    await using drivers = new Drivers(server);
    await server.createTopic("picky", 1, {
      "cleanup.policy": "compact",
      "max.message.bytes": "1000",
    });
    await using sink = await drivers.sink("picky", { key: "json.id" });
    const sized = (id: number, length: number) =>
      JSON.stringify({ id, pad: "x".repeat(length) });
    const results = await sink.write([
      sized(1, 600),
      sized(2, 600),
      sized(3, 2_000),
      "{}",
      "{",
      sized(4, 1),
    ]);
    ["ok", "ok", "MESSAGE_TOO_LARGE", "without key", "must be JSON", "ok"]
      .forEach((says, at) => assertStringIncludes(results[at]!, says));
    assertEquals(
      (await take(drivers.reader("picky"), 3)).map(({ key }) => textOf(key)),
      ["1", "2", "4"],
    );
  },

  "uses added partitions, and puts keys where Java puts them": async (
    server,
  ) => {
    await using drivers = new Drivers(server);
    await server.createTopic("grows");
    await using sink = await drivers.sink("grows");
    const reader = drivers.reader("grows");
    await sink.write(["first"]);
    assertEquals(await reader.partitions!(), 1);
    await server.admin.createPartitions({
      topics: [{ name: "grows", count: 3, assignments: null }],
    });
    await server.leads("grows", 3);
    assertEquals(await reader.partitions!(), 3);
    const output = await server.tool(
      "org.apache.kafka.tools.VerifiableProducer",
      ...["--bootstrap-server", server.address, "--topic", "grows"],
      ...["--max-messages", "30", "--repeating-keys", "30"],
    );
    const sent = output.split("\n").filter((line) =>
      line.includes("send_success")
    ).map((line) => JSON.parse(line));
    // The sink notices the partitions within seconds. Until then, this key goes to the first.
    const probe = keyed(
      sent.find((each) => each.partition === 1).key,
      "probe",
    );
    await using second = new Reading(reader, undefined, 1);
    let hasArrived = false;
    const count = sent.filter((each) => each.partition === 1).length;
    second.take(count + 1).then(() => hasArrived = true);
    await until(() => hasArrived || sink.write([probe]).then(() => false));
    await sink.write(sent.map(({ key }) => keyed(key, "ours")));
    for (const partition of [1, 2]) {
      const keys = sent.filter((each) => each.partition === partition).map((
        { key },
      ) => key);
      assert(keys.length > 0);
      await using reading = new Reading(reader, undefined, partition);
      const ours: string[] = [];
      while (ours.length < keys.length) {
        const { key, payload } = await reading.next();
        if (textOf(payload) === "ours") ours.push(textOf(key));
      }
      assertEquals(ours, keys);
    }
  },

  "stores a batch once if the broker's answer is lost": async (server) => {
    await using drivers = new Drivers(server);
    await server.createTopic("once");
    let sent = 0;
    server.proxy.tamper = (bytes) => {
      if (textOf(bytes).includes("unanswered") && ++sent === 1) {
        server.proxy.hold();
      }
    };
    await using sink = await drivers.sink("once", {
      brokers: [server.proxiedAddress],
    });
    await using reading = new Reading(drivers.reader("once"));
    const writing = sink.write(["unanswered"]);
    await reading.take(1);
    server.proxy.cut();
    server.proxy.release();
    assertEquals([await writing, sent], [["ok"], 2]);
    server.proxy.freeze();
    await rejection(sink.write(["silent"], 200), Code.Unavailable);
    await sink.write(["next"]);
    assertEquals(payloadsOf(await reading.take(1)), ["next"]);
  },

  "blames no record for a request that the broker cuts": async (
    server,
  ) => {
    await using drivers = new Drivers(server);
    await server.createTopic("huge");
    await using sink = await drivers.sink("huge");
    const huge = { payload: new Uint8Array(9_000_000) };
    const { message } = await rejection(sink.write([huge]), Code.Aborted);
    assertStringIncludes(message, "socket.request.max.bytes");
    assertEquals(await sink.write(["small"]), ["ok"]);
  },
};
