/**
 * The drivers of `kafka` against one real broker. Kafka's own tools are the other side where formats
 * matter. Arguments choose situations by name: `deno task test FILE -- "tombstone"`.
 */
import { Code } from "../../../lib/base/errors.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import { Reading } from "../../fixtures/drivers/direct_stage.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { kafkaMissing, KafkaServer } from "../../fixtures/servers/kafka.ts";
import { checkSituations } from "./checks.ts";
import { groupSituations } from "./groups.ts";
import { limitSituations } from "./limits.ts";
import { loginSituations } from "./logins.ts";
import { messageSituations } from "./messages.ts";
import { patternSituations } from "./patterns.ts";
import { readSituations } from "./reads.ts";
import { roundTripSituations } from "./round_trips.ts";
import { Drivers } from "./trial.ts";
import { versionSituations } from "./versions.ts";
import { writeSituations } from "./writes.ts";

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
  ...limitSituations,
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
