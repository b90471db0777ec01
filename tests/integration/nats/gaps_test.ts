/** What the source `nats` reports as a gap, and what not. */
import type { StreamConfig } from "@nats-io/jetstream";
import {
  assertEquals,
  assertMatch,
  assertNotEquals,
  assertRejects,
} from "@std/assert";
import { natsSource } from "../../../lib/connectors/nats/definition.ts";
import { natsPullMessages } from "../../../lib/connectors/nats/ordered_consumer.ts";
import { driver } from "../../../lib/connectors/nats/source.ts";
import { optionsOf, Reading } from "../../fixtures/drivers/direct_stage.ts";
import {
  assertRead,
  numbers,
  openReader,
  payloadsOf,
  placeAt,
  readAfter,
} from "../../fixtures/drivers/open_reader.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { passingTime } from "../../fixtures/time/passing_time.ts";
import { natsMissing, NatsServer } from "../../fixtures/servers/nats.ts";

class Orders {
  constructor(readonly server: NatsServer) {}

  create(config: Partial<StreamConfig> = {}): Promise<unknown> {
    return this.server.use(({ manager }) =>
      manager.streams.add({ name: "orders", subjects: ["orders.>"], ...config })
    );
  }

  publish(texts: readonly string[], subject = "orders.paid"): Promise<unknown> {
    return this.server.use(({ client }) =>
      Promise.all(texts.map((text) => client.publish(subject, text)))
    );
  }

  keep(keep: number): Promise<unknown> {
    return this.server.use(({ manager }) =>
      manager.streams.purge("orders", { keep })
    );
  }

  reader(subject: string) {
    const servers = [this.server.address];
    return openReader(
      driver,
      optionsOf(natsSource, { servers, stream: "orders", subject }),
    );
  }
}

function test(name: string, body: (orders: Orders) => Promise<void>): void {
  testOrSkip(natsMissing, `nats source ${name}`, async () => {
    await using server = await NatsServer.start("", "2m");
    await body(new Orders(server));
  });
}

for (const subject of [">", "orders.paid"]) {
  test(`of "${subject}" reports only the messages that are deleted after a reset to a time`, async (orders) => {
    const { server } = orders, servers = [server.address];
    const options = optionsOf(natsSource, {
      servers,
      stream: "orders",
      subject,
    });
    await orders.create();
    const early = await passingTime();
    const ofEmpty = await placeAt(driver, options, early);
    await orders.publish(["1", "2", "3"]);
    const time = await passingTime();
    await orders.publish(["4", "5", "6", "7"]);
    await using reader = await orders.reader(subject);
    await assertRead(reader, ofEmpty, "no gap", ["1"]);
    for (const n of [1, 3, 4, 6]) {
      await server.use(({ manager }) =>
        manager.streams.deleteMessage("orders", n)
      );
    }
    const oldest = await placeAt(driver, options, early);
    await assertRead(reader, oldest, "no gap", ["2", "5", "7"]);
    const place = await placeAt(driver, options, time);
    const [fifth] = await assertRead(reader, place, "no gap", ["5", "7"]);
    await assertRead(reader, fifth, "no gap", ["7"]);
    await orders.keep(1);
    await assertRead(reader, place, /NATS deleted/, ["7"]);
  });

  test(`of "${subject}" reports a stream that is deleted, created again or restored`, async (orders) => {
    const { server } = orders;
    await orders.create();
    await orders.publish(["old"]);
    await using reader = await orders.reader(subject);
    const [old] = await readAfter(reader, undefined, 1);
    await server.use(({ manager }) => manager.streams.delete("orders"));
    await using missing = new Reading(reader, old!.cursor);
    await assertRejects(() => missing.next(), Error, "does not exist");
    await orders.create();
    await orders.publish(["a", "b"]);
    await using again = new Reading(reader, old!.cursor);
    const fresh = await again.take(2);
    assertMatch(again.gaps[0]!.what, /deleted or created again/);
    assertEquals([again.gaps, payloadsOf(fresh)], [missing.gaps, ["a", "b"]]);
    assertNotEquals(fresh[0]!.id, old!.id);

    const restore = await server.backUp();
    await orders.publish(["forgotten"]);
    const [forgotten] = await readAfter(reader, fresh[1], 1);
    await restore();
    await orders.publish(["c", "d"]);
    await assertRead(reader, forgotten, /lost its latest/, ["c", "d"]);
  });

  test(`of "${subject}" reports retention while it is held back, stopped, or has settled nothing`, async (orders) => {
    await orders.create();
    await orders.publish(numbers(1_500));
    await orders.server.use(({ manager }) =>
      manager.streams.deleteMessage("orders", 5)
    );
    await using reader = await orders.reader(subject);
    await using reading = new Reading(reader);
    const start = await reading.next();
    const last = (await reading.take(natsPullMessages)).at(-1);
    assertEquals(reading.gaps, []);
    await orders.keep(1);
    const [newest] = await reading.take(1);
    assertMatch(
      reading.gaps.map(({ what }) => what).join(),
      /^NATS deleted 498 messages/,
    );
    await assertRead(reader, last, /deleted 498 messages/, ["1499"]);
    await assertRead(reader, start, /deleted 1499 messages/, ["1499"]);
    await orders.publish(["next"]);
    await orders.keep(1);
    await assertRead(reader, newest, "no gap", ["next"]);
  });
}

test("sees no gap in a changed setting or option", async (orders) => {
  const { server } = orders;
  await orders.create();
  await orders.publish(["new"], "orders.new");
  await orders.publish(["paid"]);
  await using narrow = await orders.reader("*.paid");
  const [paid] = await readAfter(narrow, undefined, 1);
  await using wide = await orders.reader(">");
  const records = await assertRead(wide, paid, "no gap", ["new", "paid"]);
  assertEquals(records[1]!.id, paid!.id);
  await server.restart();
  await server.use(({ manager }) =>
    manager.streams.update("orders", { max_msgs: 1 })
  );
  await server.restart();
  await assertRead(wide, records[0], "no gap", ["paid"]);
  // Some servers report another time of creation now.
  await orders.publish(["later"], "orders.new");
  await server.use(({ manager }) =>
    manager.streams.update("orders", { max_msgs: 9 })
  );
  const [later] = await readAfter(wide, records[1], 1);
  await orders.publish(["last"]);
  const cursor = later!.cursor.replace(/ \d+ > /, " 1 > ");
  await assertRead(wide, { cursor }, "no gap", ["last"]);
});

test("with a filter sees no gap if other subjects expire while it waits", async (orders) => {
  await orders.create({ max_msgs: 5 });
  await using reader = await orders.reader("orders.paid");
  await using reading = new Reading(reader);
  await reading.next();
  await reading.idle();
  const moving = reading.next();
  await orders.publish(numbers(3), "orders.new");
  const moved = await moving;
  const taking = reading.take(1);
  await orders.keep(1);
  await orders.publish(["paid"]);
  await taking;
  assertEquals(reading.gaps, []);
  await assertRead(reader, moved, "no gap", ["paid"]);
});

test("reports a message that was deleted inside the stream, unless a later one replaced it", async (orders) => {
  const { server } = orders;
  await orders.create();
  await orders.publish(["a", "b", "c"]);
  await using reader = await orders.reader(">");
  const [a, b, c] = await readAfter(reader, undefined, 3);
  await server.use(({ manager }) => manager.streams.deleteMessage("orders", 2));
  await assertRead(reader, a, /deleted 1 messages/, ["c"]);
  await assertRead(reader, b, "no gap", ["c"]);
  await server.use(({ manager }) =>
    manager.streams.update("orders", { max_msgs_per_subject: 2 })
  );
  await orders.publish(["x", "y", "z"], "orders.new");
  await assertRead(reader, c, "no gap", ["y", "z"]);
});
