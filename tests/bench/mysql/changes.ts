/** A backlog of changes from MySQL to Kafka, in large transactions and in single rows. */
import { assertEquals } from "@std/assert";
import { print } from "../../../lib/base/platform.ts";
import { KafkaServer } from "../../fixtures/servers/kafka.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { watchTopic } from "../jobs/server_jobs.ts";
import { applyLines } from "../jobs/watch.ts";
import { type Orders, statementRows } from "./orders.ts";

export async function changes(orders: Orders, rows: number): Promise<void> {
  await using kafka = await KafkaServer.start();
  for (const step of [statementRows, 1]) {
    const topic = `changes_${step}`;
    await kafka.createTopic(topic);
    await orders.server.query("truncate orders");
    await using router = await HostedRouter.start();
    const stages = [
      orders.stage(),
      { connector: { kafka: { brokers: [kafka.address], topic } } },
    ];
    // The source keeps the place of its first start.
    await applyLines(router, stages);
    assertEquals((await router.ctl("disable", "p0")).code, 0);
    await orders.insert(rows, { step });
    assertEquals((await router.ctl("enable", "p0")).code, 0);
    const { perSecond, cpuUs, peakMib } = await watchTopic(
      router,
      kafka,
      topic,
      rows,
    );
    print(
      "stdout",
      `changes, ${step} in a transaction: ${
        cpuUs.toFixed(1)
      } µs of the router for each, ` +
        `${perSecond.toFixed(0)} rows/s, ${peakMib.toFixed(0)} MiB\n`,
    );
  }
}
