/** Goal: no router runs a stage without its `on_error`. Method: the eighth release, which lacks it, is a member. */
import { assertMatch, assertRejects } from "@std/assert";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { chain } from "../../fixtures/releases/pipelines.ts";
import {
  packageOf,
  releaseMissing,
} from "../../fixtures/releases/released_source.ts";
import { onLoopback } from "../../fixtures/routers/hosted_router.ts";
import { RouterCluster } from "../../fixtures/routers/router_cluster.ts";

const pipeline = JSON.stringify(chain("orders", {
  in: { source: "shop" },
  out: { sink: "store", on_error: "block" },
}));

testOrSkip(
  await releaseMissing("e73374b7"),
  "on_error waits for the update of all routers",
  async () => {
    const present = { deno: onLoopback };
    const released = { ...present, package: await packageOf("e73374b7") };
    await using routers = await RouterCluster.start(
      2,
      (id) => id === 1 ? present : released,
    );
    for (const url of routers.urls) {
      const apply = () => routers.apply(pipeline, [url]);
      await assertRejects(apply, Error, "must be updated");
    }

    await routers.restart(routers.nodes.slice(1), present);
    await routers.apply(pipeline);
    assertMatch((await routers.ctl("nodes")).stderr, /is possible/);
    assertMatch((await routers.ctl("get", "orders")).stdout, /on_error: block/);
  },
);
