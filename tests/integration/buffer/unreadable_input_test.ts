/** What becomes of a line that a source cannot read, in front of a buffer. */
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { until } from "../../fixtures/time/until.ts";
import {
  mending,
  names,
  people,
  pipeline,
  routerWith,
  untilLetters,
} from "../formats/unreadable_input.ts";
import { natsMissing, NatsServer } from "../../fixtures/servers/nats.ts";

testOrSkip(
  natsMissing,
  "an unreadable line enters a buffer only if a stage behind it asks for it",
  async () => {
    await using nats = await NatsServer.start();
    await using router = await routerWith(people);
    const buffer = { jetstream: { servers: [nats.address], stream: "lines" } };
    await router.apply(pipeline(names, { buffer }));
    await untilLetters(router, 1n);
    await router.apply(pipeline(mending, { buffer }));
    await router.ctl("letters", "replay", "--all");
    await until(() => router.logged.includes("line3"));
  },
);
