/**
 * Goal: this version goes on from the first forms of a buffer on disk and of `keep`. Method: it opens the files that
 * commit e8f988dcb wrote (see fixtures/releases/e8f988dcb/write.ts), and delivers the waiting and the kept records.
 */
import { assertEquals } from "@std/assert";
import { startCursor } from "../../lib/connectors/jetstream/cursor.ts";
import { Retention } from "../../lib/connectors/jetstream/retention.ts";
import { noteKey } from "../../lib/router/hosting/stages/gap_checkpoints.ts";
import { Shop } from "../integration/disk/shop.ts";
import { natsMissing, NatsServer } from "../fixtures/servers/nats.ts";
import { testOrSkip } from "../fixtures/process/test_or_skip.ts";
import { keptInNats } from "../fixtures/releases/e8f988dcb/kept.ts";
import { inWritten } from "../fixtures/releases/released_data.ts";
import { storedText } from "../fixtures/releases/watching.ts";
import { hookedShop } from "../fixtures/routers/hooked_shop.ts";
import { HostedRouter } from "../fixtures/routers/hosted_router.ts";

Deno.test("the buffer on disk of e8f988dcb opens whole", () =>
  inWritten("e8f988dcb/buffer", async (cwd) => {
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

Deno.test("the unfinished resets of e8f988dcb reach only their sinks", () =>
  inWritten("e8f988dcb/rewind", async (cwd) => {
    await using router = await HostedRouter.start({ cwd });
    await using shop = hookedShop(router, { disk: { keep: "3650d" } });
    await shop.apply();
    assertEquals(await shop.after("7"), {
      store: ["4", "5", "6", "7"],
      copy: ["1", "2", "3", "4", "5", "6", "7"],
      alert: ["7"],
    });
  }));

/** The number before which these marks let settled messages expire. A run of `once` trusts its clock at once. */
async function expiredBefore(marks: string, keep: number): Promise<number> {
  const memory = { load: () => marks, save: () => {} };
  const retention = new Retention({ keep }, { memory, run: {} });
  retention.follow(0, new AbortController().signal);
  const info = () => Promise.resolve({ state: {}, config: { max_bytes: 0 } });
  const start = startCursor(BigInt(JSON.parse(marks).createdNs));
  let before = 0;
  await retention.trim(
    { manager: { streams: { info } }, payloadBytesMax: 1 },
    new Map([[0, { ...start, sequence: 99 }]]),
    (_partition, _cursor, bound) => void (before = bound),
  );
  return before;
}

testOrSkip(
  natsMissing,
  "the mark of e8f988dcb says which kept messages of NATS expire",
  () =>
    inWritten("e8f988dcb/kept", async (cwd) => {
      await using nats = await NatsServer.start();
      await nats.kill();
      await Deno.remove(`${nats.folder}/data`, { recursive: true });
      await Deno.rename(`${cwd}/nats`, `${nats.folder}/data`);
      await nats.restart();
      await using shop = await new Shop().start();
      const env = { NATS: nats.address };
      await using router = await HostedRouter.start({ cwd, env });
      const stream = () => nats.state("orders");
      // Only the stored mark is that old.
      const ageMs = Date.now() - Date.parse((await stream()).last_ts);
      const reader = { pipelineId: "orders", stageId: "in.from-buffer" };
      const stored = await storedText(router, noteKey(reader, "kept-0"));
      const marks = JSON.parse(stored).note;
      assertEquals(await expiredBefore(marks, ageMs), 2);
      assertEquals(await expiredBefore(marks, 2 * ageMs), 0);

      // A router lets nothing expire in its first minutes.
      await router.apply(shop.file(keptInNats(`${ageMs}ms`)));
      shop.sent = 4;
      await shop.delivered(3);

      shop.arrived.clear();
      await router.ctl(
        "offsets",
        "reset",
        "orders/in",
        "--to=earliest",
        "--yes",
      );
      await shop.delivered();
      assertEquals(
        (await router.ctl("gaps", "-o", "json")).stdout.trim(),
        "[]",
      );
    }),
);
