/**
 * Goal: this version goes on from the first form of a buffer on disk. Method: it opens the files that commit 203e11f83
 * wrote (see fixtures/releases/203e11f83/write.ts), and delivers the waiting records, and then the kept ones.
 */
import { assertEquals } from "@std/assert";
import { Shop } from "../connectors/disk/shop.ts";
import { inWritten } from "../fixtures/releases/released_data.ts";
import { hookedShop } from "../fixtures/routers/hooked_shop.ts";
import { HostedRouter } from "../fixtures/routers/hosted_router.ts";

Deno.test("the buffer on disk of 203e11f83 opens whole", () =>
  inWritten("203e11f83/buffer", async (cwd) => {
    await using shop = await new Shop().start();
    await using router = await HostedRouter.start({ cwd });
    // The sink has another port now, and the kept records must not expire.
    await router.apply(shop.file({ disk: { keep: "3650d" } }));
    shop.sent = 6;
    await shop.push(router.url, 1);
    await shop.delivered(3);

    shop.arrived.clear();
    await router.ctl("offsets", "reset", "orders/in", "--to=earliest", "--yes");
    await shop.delivered();
    assertEquals((await router.ctl("gaps", "-o", "json")).stdout.trim(), "[]");
  }));

Deno.test("the unfinished resets of 203e11f83 reach only their sinks", () =>
  inWritten("203e11f83/rewind", async (cwd) => {
    await using router = await HostedRouter.start({ cwd });
    await using shop = hookedShop(router, { disk: { keep: "3650d" } });
    await shop.apply();
    assertEquals(await shop.after("7"), {
      store: ["4", "5", "6", "7"],
      copy: ["1", "2", "3", "4", "5", "6", "7"],
      alert: ["7"],
    });
  }));
