/** A read ends while the cluster stores no cursor. */
import { assertEquals } from "@std/assert";
import { Code, ConveyorError } from "../../../lib/base/errors.ts";
import { ReplicatedState } from "../../../lib/core/cluster/consensus/replicated_state.ts";
import { cursorIn } from "../../../lib/sdk/cursors/cursor_store.ts";
import { EmbeddedRouter } from "../../fixtures/routers/embedded_router.ts";
import { TwoSinks, upTo } from "../../fixtures/routers/two_sinks.ts";
import { until } from "../../fixtures/time/until.ts";

/** Lets each save of a cursor time out while `left` is above 0. */
function failingSaves() {
  const { prototype } = ReplicatedState, { change } = prototype;
  const saves = {
    left: 0,
    failed: 0,
    [Symbol.dispose]: () => void (prototype.change = change),
  };
  prototype.change = function (action, command, ...rest) {
    const { checkpointId = "", data = new Uint8Array() } =
      command.saveCheckpoint ?? {};
    if (saves.left === 0 || !cursorIn({ checkpointId, data })) {
      return change.call(this, action, command, ...rest);
    }
    saves.left--;
    saves.failed++;
    return Promise.reject(new ConveyorError(Code.DeadlineExceeded, "stalled"));
  };
  return saves;
}

const steps = {
  "a pause": async (router: EmbeddedRouter, { id }: TwoSinks) => {
    assertEquals((await router.ctl("disable", id)).code, 0);
  },
  "an edit": (_: EmbeddedRouter, shop: TwoSinks) =>
    shop.apply(shop.file({ on_gap: "stop" })),
};

for (const [name, step] of Object.entries(steps)) {
  Deno.test(
    `${name} repeats nothing if saves of the last cursor time out`,
    async () => {
      using saves = failingSaves();
      await using router = await EmbeddedRouter.start();
      await using shop = await TwoSinks.start(router, "shop");
      await shop.apply(shop.file());
      // The read has reserved its numbers before a sink gets a record.
      shop.book.beforeAnswer = () => Promise.resolve(saves.left = Infinity);
      shop.put(4);
      await shop.mended(4);
      await until(() => saves.failed > 1);
      shop.book.beforeAnswer = undefined;
      await step(router, shop);
      // An ending read makes up to two saves by itself.
      saves.left = 3;
      assertEquals((await router.ctl("enable", shop.id)).code, 0);
      shop.put(4);
      assertEquals(await shop.mended(8), [upTo(8), upTo(8)]);
    },
  );
}
