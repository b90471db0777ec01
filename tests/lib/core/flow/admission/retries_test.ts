/** Which attempts of a record the flow delivers, and which it only answers. */
import { assertEquals } from "@std/assert";
import { leftKeyMs } from "../../../../../lib/base/left_keys.ts";
import { freshPartitionMin } from "../../../../../lib/core/limits.ts";
import { batchIdOf } from "../../../../../lib/core/records/batch_marks.ts";
import { straight } from "../../../../fixtures/flow/flow_pipelines.ts";
import { FlowWorld } from "../../../../fixtures/flow/flow_world.ts";
import { writesAll } from "../../../../fixtures/flow/world_services.ts";
import { order } from "../../../../fixtures/flow/world_source.ts";
import type { Fields } from "../../../../fixtures/wire/record_messages.ts";

/** A pipeline from "orders" to a slow sink. */
class Shop extends FlowWorld {
  #seen = 0;

  constructor() {
    super();
    this.serve("archive", (all) => ({ ...writesAll(all), afterMs: 500 }));
    this.flow.setPipeline(straight());
  }

  /** The numbers that reach the sink since the last call. */
  delivered(): number[] {
    this.time.pass(5_000);
    const numbers = this.sequencesOf("archive").flat().slice(this.#seen);
    this.#seen += numbers.length;
    return numbers;
  }

  /** A plain producer pushes, and leaves before the ack. */
  leave(...records: Fields[]): void {
    const source = this.source();
    source.session.traits = {};
    source.push(records);
    source.session.close();
  }

  /** A `SourceClient` with fresh events. `retry` sends one under the number of its first attempt. */
  client() {
    const source = this.source(), partition = freshPartitionMin;
    source.session.traits = { findsNumbers: true, freshPartition: partition };
    source.session.producerId = "shop";
    let batches = 0;
    const send = (hasOldNumbers: boolean) => (number: number) =>
      source.push(
        [attempt(number, { partition })],
        batchIdOf(++batches, { hasOldNumbers }),
      );
    return { source, push: send(false), retry: send(true) };
  }

  edit(): void {
    this.flow.forgetSettled(straight().id);
  }

  [Symbol.dispose](): void {
    this.flow.close();
  }
}

/** An attempt of one order under a number of its own. */
function attempt(
  sequenceNumber: number,
  { key = 17, byte = 0, partition = 0, sourceId = "orders" } = {},
): Fields {
  const idempotencyKey = Uint8Array.of(key);
  return order(17, {
    id: { sourceId, partition, sequenceNumber, idempotencyKey },
    payload: Uint8Array.of(byte),
  });
}

Deno.test("a retry under an old number is delivered only if an edit came after its first attempt", () => {
  using shop = new Shop();
  const { push, retry } = shop.client();
  push(1);
  assertEquals(shop.delivered(), [1]);
  retry(1);
  assertEquals(shop.delivered(), []);
  shop.edit();
  for (const number of [2, 3]) {
    push(number);
    assertEquals(shop.delivered(), [number]);
  }
  for (const number of [3, 2]) retry(number);
  assertEquals(shop.delivered(), []);
  retry(1);
  assertEquals(shop.delivered(), [1]);
  shop.edit();
  retry(3);
  assertEquals(shop.delivered(), [3]);
});

Deno.test("a client that only fetches an ack after an edit gets no delivery, and its caller's retry does", () => {
  using shop = new Shop();
  const { source, push, retry } = shop.client();
  push(1);
  shop.delivered();
  shop.edit();
  push(1);
  assertEquals(shop.delivered(), []);
  retry(1);
  assertEquals(shop.delivered(), [1]);
  assertEquals(source.outcomes(), ["Accepted", "Duplicate", "Accepted"]);
});

Deno.test("a retry under an old number that has lost its ack is found only by that number", () => {
  using shop = new Shop();
  const first = shop.client();
  first.retry(1);
  first.source.session.close();
  assertEquals(shop.delivered(), [1]);
  const { push, retry } = shop.client();
  for (let n = 0; n < 2; n++) {
    retry(1);
    assertEquals(shop.delivered(), []);
  }
  push(2);
  assertEquals(shop.delivered(), [2]);
});

Deno.test("only the retries of a left record are skipped, also two in one batch", () => {
  using shop = new Shop();
  shop.leave(attempt(1));
  shop.delivered();
  shop.source().push([
    attempt(2, { key: 18 }),
    attempt(3, { byte: 1 }),
    attempt(4),
    attempt(5),
  ]);
  assertEquals(shop.delivered(), [2, 3]);
});

Deno.test("the retry of a left record is delivered once that is forgotten", () => {
  using shop = new Shop();
  shop.leave(attempt(1));
  shop.delivered();
  shop.time.pass(2 * leftKeyMs);
  shop.source().push([attempt(2)]);
  assertEquals(shop.delivered(), [2]);
});

Deno.test("a record without a key is no retry of an equal one with another number", () => {
  using shop = new Shop();
  const same = { payload: Uint8Array.of(1) };
  shop.leave(order(2, same));
  shop.delivered();
  shop.leave(order(1, same), order(2, same));
  assertEquals(shop.delivered(), [1]);
});

Deno.test("a retry is compared with the latest eight records in flight that have its key", () => {
  using shop = new Shop();
  const source = shop.source();
  const numbers = [1, 2, 3, 4, 5, 6, 7, 8, 9];
  source.push(numbers.map((byte) => attempt(byte, { byte })));
  source.push([attempt(10, { byte: 2 }), attempt(11, { byte: 1 })]);
  assertEquals(shop.delivered(), [...numbers, 11]);
});

for (const isEdited of [false, true]) {
  Deno.test(`the settled part of a failed call is ${isEdited ? "delivered again after an edit" : "skipped in its retry"}`, () => {
    using shop = new Shop();
    const source = shop.source(), acked = source.acked.bind(source);
    source.acked = (batch) => {
      acked(batch);
      if (batch.open === 0) batch.retries!.rememberSettled();
    };
    source.push([attempt(1), attempt(1, { sourceId: "unknown" })]);
    if (isEdited) shop.edit();
    assertEquals(shop.delivered(), [1]);
    assertEquals(source.outcomes(), ["Rejected", "Accepted"]);
    source.push([attempt(2)]);
    assertEquals(shop.delivered(), isEdited ? [2] : []);
  });
}
