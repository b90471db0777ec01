/**
 * Goal: after an upgrade, a buffer gives the records of a message with a reset mark, and takes none for a repeat.
 * Method: the data directory that commit 71645d54e wrote (see fixtures/releases/71645d54e/write.ts).
 */
import { assertEquals } from "@std/assert";
import { Blocked, command } from "../fixtures/releases/1ea367bd5/blocked.ts";
import { inWritten } from "../fixtures/releases/released_data.ts";
import { HostedRouter } from "../fixtures/routers/hosted_router.ts";

Deno.test("a buffer of 71645d54e sends its records from before and after a reset again", () =>
  inWritten("71645d54e/marked", async (cwd) => {
    await using router = await HostedRouter.start({ cwd });
    const shop = new Blocked(router, "shop"), kept = [1, 3, 1, 3, 4];
    await command(router, "disable shop --drain");
    await command(router, "offsets reset shop/in --to earliest --yes");
    await command(router, "enable shop");
    await shop.push(4, 5);
    assertEquals(await shop.got("mail", 5), [...kept, ...kept, 5]);
  }));
