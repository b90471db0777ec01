/**
 * Goal: after an upgrade, a sink gets no record again that it had at a clean stop, and the other sink lacks none.
 * Method: the data directory that commit 2243ec8a2 wrote (see fixtures/releases/2243ec8a2/write.ts).
 */
import { assertEquals } from "@std/assert";
import { Blocked } from "../fixtures/releases/1ea367bd5/blocked.ts";
import { inWritten } from "../fixtures/releases/released_data.ts";
import { HostedRouter } from "../fixtures/routers/hosted_router.ts";

Deno.test("the passed records of 2243ec8a2 reach only the sink that lacks them", () =>
  inWritten("2243ec8a2/stopped", async (cwd) => {
    await using router = await HostedRouter.start({ cwd });
    const shop = new Blocked(router, "shop");
    await shop.push(5, 5);
    assertEquals(await shop.got("mail", 5), [1, 2, 3, 4, 5]);
    await shop.apply({ isMended: true });
    assertEquals(await shop.got("book", 2), [2]);
  }));
