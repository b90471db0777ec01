/**
 * Goal: a sink that is down misses nothing if one command moves it into a pipeline of its own. Method: the records
 * wait at a router or in a sidecar. The new pipeline runs in the same process, or in another one.
 */
import { assertEquals } from "@std/assert";
import { type Record, Sidecar, SourceClient } from "@conveyor/grpc";
import { serveSink } from "@conveyor/grpc/connector";
import { Code, ConveyorError } from "../../../lib/base/errors.ts";
import { Channel } from "../../../lib/core/net/channel.ts";
import { sidecarDataService } from "../../../proto/services.ts";
import {
  numberOf,
  numbers,
  RouterSetup,
} from "../../fixtures/routers/router_setup.ts";
import { until } from "../../fixtures/time/until.ts";

const local = { address: "127.0.0.1:0", signals: false };
const count = 20;
const all = numbers(count).map((it) => numberOf(it as Record));

function reader(id: string, sinks: { [stageId: string]: unknown }) {
  const stages = Object.entries(sinks).map(([id, sink]) => ({ id, sink }));
  return {
    id,
    enabled: true,
    stages: [{ id: "in", source: "numbers" }, ...stages],
    edges: stages.map(({ id }) => `in -> ${id}`),
  };
}

class Shop {
  readonly billed: number[] = [];
  readonly indexed: number[] = [];
  refusals = 0;
  isDown = true;
  readonly bill = (record: Record) => void this.billed.push(numberOf(record));
  readonly index = (record: Record): void => {
    if (!this.isDown) return void this.indexed.push(numberOf(record));
    this.refusals++;
    throw new ConveyorError(Code.Unavailable, "down");
  };

  /** `index` names the sink in the new pipeline. The records wait at `url`. */
  async move(
    setup: RouterSetup,
    source: SourceClient,
    url = setup.url,
    index: unknown = "index",
    leavesProcess = false,
  ): Promise<void> {
    const pushed = source.push(numbers(count));
    await until(() => this.billed.length === count && this.refusals > 0);
    await (await setup.admin()).applyAll(
      [reader("shop", { bill: "bill" }), reader("search", { index })]
        .map((it) => JSON.stringify(it)),
    );
    // Only the process that held the records knows what bill has confirmed.
    const bills = leavesProcess ? 2 * count : count;
    const channel = await Channel.connect(url);
    await until(async () => {
      if (leavesProcess) return this.billed.length === bills;
      const { message } = await channel.unary(
        sidecarDataService.methods.getPendingRecords,
        { pipelineId: "search" },
      );
      return message.records === BigInt(count);
    });
    await channel.close();
    this.isDown = false;
    await pushed;
    assertEquals(this.indexed.toSorted((a, b) => a - b), all);
    assertEquals(this.billed.length, bills);
  }
}

const joined = JSON.stringify(reader("shop", { bill: "bill", index: "index" }));

Deno.test("a moved sink gets the records that wait at a router", async () => {
  await using setup = await RouterSetup.start();
  const shop = new Shop();
  await setup.sink("bill", shop.bill);
  await setup.sink("index", shop.index);
  await (await setup.admin()).apply(joined);
  await shop.move(setup, await setup.source());
});

const places = ["this sidecar", "a router", "another sidecar"] as const;
for (const place of places) {
  Deno.test(`a moved sink gets the records that wait in a sidecar, if its pipeline goes to ${place}`, async () => {
    await using setup = await RouterSetup.start();
    const shop = new Shop();
    await using bill = await serveSink(shop.bill, local);
    const index = setup.ownDialed(await serveSink(shop.index, local));
    await (await setup.admin()).apply(joined);
    const source = { name: "numbers", type: "source" } as const;
    const billing = { name: "bill", type: "sink", url: bill.url } as const;
    const search = { name: "index", type: "sink", url: index.url } as const;
    const isApart = place === "another sidecar";
    const common = { routers: setup.url, grpcAddr: local.address };
    await using far = new Sidecar({
      ...common,
      sidecarId: "far",
      services: [search],
    });
    if (isApart) await far.start();
    await using near = new Sidecar({
      ...common,
      sidecarId: "near",
      services: isApart ? [billing] : [source, billing, search],
    });
    const { grpc } = await near.start();
    await using client = await SourceClient.connectToSidecar(
      `http://${grpc}`,
      "numbers",
    );
    const target = place === "a router" ? { url: index.url } : "index";
    await shop.move(
      setup,
      client,
      `http://${grpc}`,
      target,
      place !== "this sidecar",
    );
  });
}
