/** A broker comes back with an older copy of a partition, as the new leader does after an unclean election. */
import { cpSync } from "node:fs";
import { assertEquals } from "@std/assert";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { kafkaMissing, KafkaServer } from "../../fixtures/servers/kafka.ts";
import { readerOf, readToEnd } from "./trial.ts";

testOrSkip(
  Deno.args.includes("long") ? kafkaMissing : 'it needs the argument "long"',
  "kafka source reads only the messages that replace a lost epoch",
  () =>
    inFolder(async (copy) => {
      await using server = await KafkaServer.start();
      const topic = "elected", log = server.logFolder(topic);
      const writeInNewEpoch = async (values: readonly string[]) => {
        await server.restart();
        await server.leads(topic, 1);
        await server.produce(topic, values);
      };
      await server.createTopic(topic);
      await server.produce(topic, ["a", "b"]);
      cpSync(log, copy, { recursive: true });
      await writeInNewEpoch(["lost"]);
      await using reader = await readerOf(server, { topic });
      const { cursor, payloads } = await readToEnd(reader);
      assertEquals(payloads, ["a", "b", "lost"]);

      await server.kill();
      await Deno.remove(log, { recursive: true });
      cpSync(copy, log, { recursive: true });
      await writeInNewEpoch(["c", "d"]);
      const later = await readToEnd(reader, { cursor });
      assertEquals([later.payloads, later.gaps.length], [["c", "d"], 1]);
    }),
);
