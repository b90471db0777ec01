/**
 * `deno task kills disk [KILLS]`: kills a router with a buffer on disk under load, on a small disk. Between the kills,
 * the disk fills up, the file is cut, a byte flips, and a backup is restored. The producer forgets a record at its ack.
 * Each acked record must arrive in order, or a gap must count it.
 */
// deno-lint-ignore-file no-console -- it reports on the console
import { assert, assertEquals } from "@std/assert";
import { SourceClient } from "../../../clients/source_client.ts";
import { pause } from "../../../lib/base/pause.ts";
import { textOf } from "../../fixtures/drivers/direct_stage.ts";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { smallDisk, unmount } from "../../fixtures/process/small_disk.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";
import { bufferFiles, countedIn, flipByte } from "./files.ts";
import { payloadOf, Shop } from "./shop.ts";

const kills = Number(Deno.args[0] ?? 50);
const recordBytes = 4_000;

await using stack = new AsyncDisposableStack();
const cwd = await smallDisk(96);
assert(cwd, "This process cannot mount a small disk");
stack.defer(() => unmount(cwd));
const shop = stack.use(await new Shop().start());
const router = stack.use(await HostedRouter.start({ cwd, port: freePort() }));
const { file } = bufferFiles(`${cwd}/data`, "orders");
await router.apply(shop.file());
assertEquals((await router.ctl("backup", "create", "early")).code, 0);
const source = stack.use(await SourceClient.connect(router.url, "orders"));
let acked = 0;

/** Runs `fault` while the producer pushes. Then it waits for all records, and returns the new gaps. */
async function underLoad(fault: () => Promise<unknown>): Promise<string[]> {
  const missingBefore = shop.sent - shop.arrived.size;
  let isOver = false;
  const load = (async () => {
    while (!isOver) {
      const records = Array.from(
        { length: 50 },
        () => shop.record(recordBytes),
      );
      acked += (await source.pushAll(records)).accepted;
    }
  })();
  await fault();
  await shop.start();
  await acks(100);
  isOver = true;
  await load;
  await until(() => shop.arrived.has(shop.sent), {
    progress: () => shop.arrived.size,
  });
  shop.assertOrder();
  const gaps = router.process.lines.filter((line) => /Gap found/.test(line));
  const missing = shop.sent - shop.arrived.size - missingBefore;
  console.log(
    `  ${missing} missing, ${countedIn(gaps)} counted in ${gaps.length} gaps`,
  );
  assert(missing <= countedIn(gaps), gaps.join("\n"));
  return gaps;
}

function acks(count: number): Promise<void> {
  const goal = acked + count;
  return until(() => acked >= goal, { progress: () => acked });
}

/** Damages the file of a killed router, which has a backlog. */
async function damage(change: () => void): Promise<void> {
  await shop.stop();
  await acks(3_000);
  await router.restart("SIGKILL", change);
}

async function assertNoGap(): Promise<void> {
  assertEquals((await router.ctl("gaps", "-o", "json")).stdout.trim(), "[]");
}

console.log(`${kills} kills, some while the sink is down`);
await underLoad(async () => {
  for (let kill = 0; kill < kills; kill++) {
    await (kill % 5 < 2 ? shop.stop() : shop.start());
    await acks(100);
    await pause(Math.random() * 400);
    await router.restart();
  }
});
await assertNoGap();

console.log("A full disk, and a kill beside it");
await underLoad(async () => {
  await shop.stop();
  await until(
    async () => /must keep/.test((await router.ctl("status")).stdout),
    { progress: () => acked },
  );
  await router.restart();
});
await assertNoGap();

console.log("A restored backup");
await underLoad(async () => {
  await shop.stop();
  await acks(1_000);
  const { code, stderr } = await router.ctl(
    "backup",
    "restore",
    "early",
  );
  assertEquals(code, 0, stderr);
});
await assertNoGap();

const damages = {
  "A flipped byte": () => {
    const bytes = new TextDecoder("latin1").decode(Deno.readFileSync(file));
    const at = Array(50).keys()
      .map((n) => bytes.indexOf(textOf(payloadOf(shop.sent - 2_000 - n))))
      .find((at) => at >= 0)!;
    flipByte(file, at + 50);
  },
  "A truncated file": () => {
    Deno.truncateSync(file, Math.floor(Deno.statSync(file).size / 2));
    Deno.truncateSync(`${file}-wal`, 1_000);
  },
};
for (const [name, change] of Object.entries(damages)) {
  console.log(name);
  assert((await underLoad(() => damage(change))).length > 0, "no gap");
}
console.log(
  `${shop.arrived.size} of ${acked} acked records have arrived, in order`,
);
