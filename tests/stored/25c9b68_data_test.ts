/**
 * Goal: this version continues where release 25c9b68 stopped, without a gap, a repeat or a new
 * key. Method: a router opens the files that the release wrote (see fixtures/releases/25c9b68/write.ts).
 * Its records must equal those that the release delivered.
 */
import { assertEquals } from "@std/assert";
import { inFolder } from "../fixtures/process/in_folder.ts";
import { testOrSkip } from "../fixtures/process/test_or_skip.ts";
import {
  assertResumed,
  readAll,
} from "../fixtures/releases/25c9b68/resumed_sources.ts";
import {
  type Seen,
  WatchedRouter,
} from "../fixtures/releases/25c9b68/watched_router.ts";
import {
  halves,
  letterCount,
  plainSources,
  streamSources,
  unpackWritten,
} from "../fixtures/releases/25c9b68/written.ts";
import { natsMissing, NatsServer } from "../fixtures/servers/nats.ts";
import { redisMissing, RedisServer } from "../fixtures/servers/redis.ts";

Deno.test("a data directory of release 25c9b68 resumes, and its dead letters keep their keys", () =>
  inFolder(async (cwd) => {
    const released = await unpackWritten("plain", cwd);
    await using router = await WatchedRouter.start({ cwd });
    assertResumed(await readAll(router, plainSources), released);

    await router.apply(halves(true));
    await router.ctl("letters", "replay", "--pipeline", "halves", "--force");
    const byKey = (a: Seen, b: Seen) => a.key.localeCompare(b.key);
    const replayed: Seen[] = JSON.parse(
      await Deno.readTextFile(`${cwd}/replayed.json`),
    );
    assertEquals(replayed.length, letterCount);
    assertEquals(
      router.arrivals("halves/clock").whole.sort(byKey),
      replayed.sort(byKey),
    );
  }));

Deno.test("a backup of release 25c9b68 brings back its pipelines and cursors", () =>
  inFolder(async (cwd) => {
    const released = await unpackWritten("plain", cwd);
    await Deno.remove(`${cwd}/data`, { recursive: true });
    await using router = await WatchedRouter.start(
      { cwd },
      (router) => router.ctl("backup", "restore", "--file", "backup"),
    );
    assertResumed(await readAll(router, plainSources), released);
  }));

testOrSkip(
  natsMissing ?? redisMissing,
  "nats, redis and a buffer resume at the cursors of release 25c9b68",
  () =>
    inFolder(async (cwd) => {
      const released = await unpackWritten("streams", cwd);
      await using nats = await NatsServer.start();
      await using redis = await RedisServer.start();
      for (
        const [server, from, to] of [
          [nats, "nats", "data"],
          [redis, "redis", "appendonlydir"],
        ] as const
      ) {
        await server.kill();
        await Deno.remove(`${server.folder}/${to}`, { recursive: true });
        await Deno.rename(`${cwd}/${from}`, `${server.folder}/${to}`);
        await server.restart();
      }
      const env = { NATS: nats.address, REDIS: redis.url };
      await using router = await WatchedRouter.start({ cwd, env });
      assertResumed(await readAll(router, streamSources), released);
    }),
);
