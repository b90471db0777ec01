/** A full buffer or disk makes the source wait, and harms no other pipeline. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { smallDisk, unmount } from "../../fixtures/process/small_disk.ts";
import { on } from "../../fixtures/routers/chains.ts";
import { EmbeddedRouter } from "../../fixtures/routers/embedded_router.ts";
import {
  HostedRouter,
  onLoopback,
} from "../../fixtures/routers/hosted_router.ts";
import type { TestRouter } from "../../fixtures/routers/test_router.ts";
import { until } from "../../fixtures/time/until.ts";
import { payloadOf, Shop } from "./shop.ts";

const mib = 1024 * 1024;

function shows(router: TestRouter, text: RegExp): Promise<void> {
  return until(async () => text.test((await router.ctl("status")).stdout));
}

Deno.test("a problem opens before a buffer is full, and then its port answers 503 until it has room", async () => {
  await using shop = new Shop();
  await using router = await EmbeddedRouter.start();
  const listen = `127.0.0.1:${freePort()}`;
  const apply = (max_bytes: number) =>
    router.apply(shop.file({ disk: { max_bytes } }, on("http", { listen })));
  const post = async (number: number) => {
    const body = payloadOf(number, 100_000);
    const answer = await fetch(`http://${listen}`, { method: "POST", body });
    return `${answer.status} ${await answer.text()}`;
  };
  const postUntilTaken = async (number: number) =>
    await until(async () => /^200/.test(await post(number).catch(String)));
  await apply(2 * mib);
  await postUntilTaken(++shop.sent);
  while (shop.sent < 16) assertMatch(await post(++shop.sent), /^200/);
  await shows(router, /buffer is over 75% full/);

  let answer = "200";
  while (answer.startsWith("200")) answer = await post(++shop.sent);
  assertMatch(answer, /^503 .*buffer of the pipeline is full/);
  assertMatch(await post(-1), /^503/);
  await shows(router, /has reached "max_bytes"/);
  await apply(4 * mib);
  await postUntilTaken(shop.sent);
  await postUntilTaken(++shop.sent);
  await (await shop.start()).delivered();
});

Deno.test("a backlog leaves room on a full disk for the router, and for a buffer whose sink keeps up", async () => {
  const cwd = await smallDisk(96);
  if (!cwd) return;
  await using stack = new AsyncDisposableStack();
  stack.defer(() => unmount(cwd));
  const stuck = stack.use(new Shop());
  const healthy = stack.use(await new Shop("healthy").start());
  const router = stack.use(await HostedRouter.start({ cwd, port: freePort() }));
  await router.apply(stuck.file());
  const pushed = stuck.push(router.url, 1_200, 100_000);
  await shows(router, /the disk of .* must keep 25165824 bytes free/);

  await router.apply(healthy.file({ disk: { keep: "7d" } }));
  await healthy.push(router.url, 300, 100_000);
  await healthy.delivered();
  await router.restart();
  assertEquals(stuck.arrived.size, 0);
  await stuck.start();
  await pushed;
  await stuck.delivered();
  assert(!(await router.ctl("gaps")).stdout.includes("from-buffer"));
});

Deno.test("the settled records of one buffer give way to the backlog of another, and its own backlog stays", async () => {
  const cwd = await smallDisk(64);
  if (!cwd) return;
  await using stack = new AsyncDisposableStack();
  stack.defer(() => unmount(cwd));
  const keeping = stack.use(await new Shop("keeping").start());
  const stuck = stack.use(new Shop());
  const router = stack.use(await HostedRouter.start({ cwd }));
  await router.apply(keeping.file({ disk: { keep: "7d" } }));
  await router.apply(stuck.file());
  await keeping.push(router.url, 500, 100_000);
  await keeping.delivered();
  await keeping.stop();
  await keeping.push(router.url, 30, 100_000);

  void stuck.push(router.url, 200, 100_000).then(() => stuck.start());
  await until(() => stuck.arrived.size === 200, { progress: () => stuck.sent });
  await stuck.delivered();
  await (await keeping.start()).delivered();
  assertEquals((await router.ctl("gaps", "-o", "json")).stdout.trim(), "[]");
});

Deno.test("apply names the permission that a buffer needs to see its disk", async () => {
  const others = onLoopback.filter((flag) => flag !== "--allow-sys");
  await using shop = await new Shop().start();
  await using narrow = await HostedRouter.start({ deno: others });
  const { stderr } = await narrow.tryApply(shop.file());
  const [flag] = /--allow-sys=\w+/.exec(stderr)!;
  await using router = await HostedRouter.start({ deno: [...others, flag] });
  await router.apply(shop.file());
  await shop.push(router.url, 1);
  await shop.delivered();
});
