/** Goal: no router serves a webhook without its Basic login. Method: the seventh release, which lacks it, is a member. */
import { assertEquals, assertMatch, assertRejects } from "@std/assert";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { chain } from "../../fixtures/releases/pipelines.ts";
import {
  packageOf,
  releaseMissing,
} from "../../fixtures/releases/released_source.ts";
import { onLoopback } from "../../fixtures/routers/hosted_router.ts";
import { RouterCluster } from "../../fixtures/routers/router_cluster.ts";

testOrSkip(
  await releaseMissing("a257a774"),
  "a Basic login waits for the update of all routers",
  async () => {
    const present = { deno: onLoopback };
    const released = { ...present, package: await packageOf("a257a774") };
    await using routers = await RouterCluster.start(
      2,
      (id) => id === 1 ? present : released,
    );
    const listen = `127.0.0.1:${freePort()}`;
    const apply = (more: object, urls?: string[]) =>
      routers.apply(
        JSON.stringify(chain("hooks", {
          in: { connector: { http: { listen, ...more } } },
          out: { connector: { log: {} } },
        })),
        urls,
      );
    const login = { username: "shop", password: "secret" };
    await assertRejects(
      () => apply(login, routers.urls.slice(0, 1)),
      Error,
      "must be updated",
    );
    await assertRejects(
      () => apply(login, routers.urls.slice(1)),
      Error,
      "username",
    );
    assertEquals((await routers.ctl("list", "-o", "json")).stdout.trim(), "[]");

    await routers.restart(routers.nodes.slice(1), present);
    await apply(login);
    assertMatch((await routers.ctl("nodes")).stderr, /is possible/);
  },
);
