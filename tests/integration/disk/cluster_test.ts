/** A buffer on disk is for one router of this version. Each refusal names the steps, and they work. */
import { assertEquals, assertMatch } from "@std/assert";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { runServer } from "../../fixtures/process/server_process.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import {
  lastRelease,
  releaseMissing,
  withVersions,
} from "../../fixtures/releases/released_source.ts";
import {
  HostedRouter,
  onLoopback,
} from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";
import { natsMissing, NatsServer } from "../../fixtures/servers/nats.ts";
import { Shop } from "./shop.ts";

const steps =
  /"drain: true" on its buffer, and then with the buffer "jetstream"/;
const ports = ["--listen-addr", "127.0.0.1:0", "--http-addr", "off"];

function raftFlags(): string[] {
  return ["--raft-addr", `127.0.0.1:${freePort()}`];
}

testOrSkip(
  natsMissing,
  "a router takes a second member only when its buffers have moved to NATS, and a cluster refuses disk",
  async () => {
    await using nats = await NatsServer.start();
    await using shop = new Shop();
    await using first = await HostedRouter.start({ args: raftFlags() });
    await first.apply(shop.file());
    await shop.push(first.url, 5);
    assertEquals((await first.ctl("backup", "create", "alone")).code, 0);
    const args = ["--node-id", "2", "--join", first.url, ...raftFlags()];
    const refused = await runServer(
      [...ports, ...args, "--data-dir", `${first.folder}/second`],
      { deno: onLoopback },
    );
    assertMatch(refused.stderr, /Cannot add a second router: .*"orders"/);
    assertMatch(refused.stderr, steps);

    const jetstream = { servers: [nats.address], stream: "orders" };
    const move = async () => {
      await first.apply(shop.file({ disk: { drain: true } }));
      await until(async () =>
        (await first.tryApply(shop.file({ jetstream }))).code === 0
      );
    };
    await shop.start();
    await move();
    await using second = await HostedRouter.start({ args });
    await shop.push(second.url, 5);
    await shop.delivered();
    const { stderr } = await first.tryApply(new Shop("other").file());
    assertMatch(
      stderr,
      /buffer must not be on the disk of one router in a cluster of 2/,
    );
    assertMatch(stderr, steps);

    const restore = () => first.ctl("backup", "restore", "alone");
    assertMatch((await restore()).stderr, /"jetstream" to "disk".*drain: true/);
    await first.apply(shop.file({ jetstream: { ...jetstream, drain: true } }));
    await until(async () => (await restore()).code === 0);
    await until(async () => steps.test((await first.ctl("status")).stdout));
    await move();
    await shop.push(second.url, 5);
    await shop.delivered();
  },
);

testOrSkip(
  await releaseMissing(lastRelease),
  "the last release delivers the records that wait in a buffer on disk",
  () =>
    withVersions(lastRelease, async ({ present, released }) => {
      await using shop = new Shop();
      {
        await using router = await HostedRouter.start(present);
        await router.apply(shop.file());
        await shop.push(router.url, 5);
        router.process.signal("SIGKILL");
        await router.process.ended();
      }
      await using _router = await HostedRouter.start(released);
      await (await shop.start()).delivered();
    }),
);
