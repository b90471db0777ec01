/** `redis` behind a real Sentinel. Records go through a sink and a source while a replica takes over. */
import { assertEquals, assertMatch } from "@std/assert";
import { Code } from "../../../lib/base/errors.ts";
import { driver as sinkDriver } from "../../../lib/connectors/redis/sink.ts";
import { driver as sourceDriver } from "../../../lib/connectors/redis/source.ts";
import type { Reader } from "../../../lib/connectors/shared/contract/contract.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import {
  bytesOf,
  openSink,
  Reading,
  stageOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { numbers, payloadsOf } from "../../fixtures/drivers/open_reader.ts";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { until } from "../../fixtures/time/until.ts";
import { redisMissing, RedisServer } from "../../fixtures/servers/redis.ts";
import { sinkOptions, sourceOptions } from "./trial.ts";

testOrSkip(
  redisMissing,
  "redis follows a failover of Sentinel, and loses no acked record",
  async () => {
    await using first = await RedisServer.start("repl-diskless-sync-delay 0");
    await using second = await RedisServer.start(
      `replicaof 127.0.0.1 ${first.port}`,
    );
    await until(async () =>
      (await first.use((redis) => redis.info())).includes("state=online")
    );
    await using watcher = await RedisServer.sentinel("shop", first);
    const given = {
      url: `redis://127.0.0.1:${freePort()}`,
      nodes: [watcher.address],
      sentinel: { master: "shop" },
    };
    const refusal = async (more: object) =>
      (await rejection(
        sinkDriver.check!(sinkOptions(watcher, more), stageOf()),
        Code.FailedPrecondition,
      )).message;
    assertMatch(await refusal({}), /is a Sentinel: set "sentinel.master"/);
    assertMatch(await refusal({ sentinel: { master: "x" } }), /No such master/);
    const ask = (what: string) =>
      watcher.use((redis) => redis.call("SENTINEL", what, "shop"));
    await until(async () =>
      `${await ask("REPLICAS")}`.includes("master-link-status,ok")
    );
    assertEquals(
      await sinkDriver.check!(sinkOptions(watcher, given), stageOf()),
      [],
    );

    await using sink = await openSink(sinkDriver, sinkOptions(watcher, given));
    let count = 0;
    const writeNext = async () => {
      const payload = bytesOf(`${count}`);
      const id = {
        sourceId: "",
        partition: 0,
        sequenceNumber: 1n,
        idempotencyKey: payload,
      };
      await until(() =>
        sink.write([{ id, payload }]).then(
          ([result]) => result === "ok",
          () => false,
        )
      );
      count++;
    };
    await writeNext();
    const reader = await sourceDriver.open(
      sourceOptions(watcher, given),
      stageOf(),
    ) as Reader;
    await using before = new Reading(reader);
    const cursor = (await before.take(1))[0]!.cursor;

    // The old primary still takes writes after its replica is promoted.
    await ask("FAILOVER");
    // Sentinel closes all connections of the replica that it promotes, also that of this question.
    const isPromoted = () =>
      second.use((redis) => redis.role())
        .then((role) => role[0] === "master", () => false);
    await until(async () => await isPromoted() || (await writeNext(), false));
    const last = writeNext();
    await until(async () =>
      `${await ask("GET-MASTER-ADDR-BY-NAME")}`.endsWith(`${second.port}`)
    );
    await first.kill();
    await last;
    await writeNext();
    assertEquals(
      (await second.entries("orders")).map(([, value]) => value),
      numbers(count),
    );
    await using after = new Reading(reader, cursor);
    assertEquals(
      [payloadsOf(await after.take(count - 1)), after.gaps],
      [numbers(count).slice(1), []],
    );
  },
);
