/**
 * The drivers of `kafka` against one real broker. Kafka's own tools are the other side where formats
 * matter. Arguments choose situations by name: `deno task test FILE -- "tombstone"`.
 */
import { Code } from "../../lib/base/errors.ts";
import { rejection } from "../fixtures/rejection.ts";
import { testOrSkip } from "../fixtures/test_or_skip.ts";
import { Reading } from "./direct_stage.ts";
import { checkSituations } from "./kafka/checks.ts";
import { groupSituations } from "./kafka/groups.ts";
import { loginSituations } from "./kafka/logins.ts";
import { messageSituations } from "./kafka/messages.ts";
import { patternSituations } from "./kafka/patterns.ts";
import { readSituations } from "./kafka/reads.ts";
import { roundTripSituations } from "./kafka/round_trips.ts";
import { Drivers } from "./kafka/trial.ts";
import { versionSituations } from "./kafka/versions.ts";
import { writeSituations } from "./kafka/writes.ts";
import { kafkaMissing, KafkaServer } from "./servers/kafka.ts";

const situations = Object.entries({
  ...roundTripSituations,
  ...readSituations,
  ...writeSituations,
  ...checkSituations,
  ...versionSituations,
  ...groupSituations,
  ...patternSituations,
  ...messageSituations,
  ...loginSituations,
}).filter(([name]) =>
  Deno.args.length === 0 || Deno.args.some((text) => name.includes(text))
);

testOrSkip(kafkaMissing, "kafka", async (t) => {
  await using server = await KafkaServer.start();
  for (const [name, situation] of situations) {
    await t.step(name, () => situation(server));
  }

  await t.step("blames no record for a killed broker", async () => {
    await using drivers = new Drivers(server);
    await server.createTopic("killed");
    await using sink = await drivers.sink("killed");
    await using reading = new Reading(drivers.reader("killed"));
    await sink.write(["kept"]);
    await reading.take(1);
    await server.kill();
    await rejection(sink.write(["lost"], 2_000), Code.Unavailable);
    await rejection(reading.take(1), Code.Unavailable);
  });
});
