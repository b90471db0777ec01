import { assertEquals, assertRejects } from "@std/assert";
import { Code, ConveyorError } from "../../../../../lib/base/errors.ts";
import { movedBytesMin } from "../../../../../lib/router/hosting/worker/limits.ts";
import {
  Link,
  type LinkPort,
} from "../../../../../lib/router/hosting/worker/link.ts";
import { SharedPort } from "../../../../../lib/router/hosting/worker/shared_port.ts";
import { until } from "../../../../fixtures/time/until.ts";

interface Calls {
  echo(value: unknown): unknown;
  uncopiable(): unknown;
}

/** Links over one real channel. `posts` has the number of messages in each post of either side. */
async function linksOf(count: number) {
  const { port1, port2 } = new MessageChannel();
  const posts: number[] = [];
  const received: unknown[] = [];
  for (const port of [port1, port2]) {
    const post = port.postMessage.bind(port);
    port.postMessage = (parcels, moved) => {
      post(parcels, moved as Transferable[]);
      posts.push(parcels.length);
    };
  }
  const calls: Calls = {
    echo: (value) => {
      received.push(value);
      return value;
    },
    uncopiable: () => () => {},
  };
  const router = new SharedPort(port1);
  const worker = new SharedPort(port2, (port) => new Link(port, calls));
  const links = Array.from(
    { length: count },
    () => new Link<object, Calls>(router.open(), {}),
  );
  await links.at(-1)!.call("echo", "ready");
  posts.length = received.length = 0;
  const close = (): void => {
    router.close();
    worker.close();
  };
  return { links, posts, received, [Symbol.dispose]: close };
}

Deno.test("SharedPort posts the calls of 100 links once, and their answers once", async () => {
  using all = await linksOf(100);
  const answers = all.links.map((link, at) => link.call("echo", at));
  assertEquals(await Promise.all(answers), [...all.links.keys()]);
  assertEquals(all.posts, [100, 100]);
});

Deno.test("SharedPort posts at once for the only busy link", async () => {
  using all = await linksOf(3);
  await all.links[0]!.call("echo", 1);
  const answer = all.links[0]!.call("echo", 2);
  assertEquals(all.posts, [1, 1, 1]);
  assertEquals(await answer, 2);
});

Deno.test("SharedPort moves a large batch at once, behind the waiting messages", async () => {
  using all = await linksOf(2);
  const bytes = new Uint8Array(movedBytesMin).fill(7);
  const expected = { bytes: bytes.slice() };
  all.links[0]!.notify("echo", "first");
  const answer = all.links[0]!.call("echo", { bytes });
  assertEquals(bytes.length, 0);
  assertEquals(await answer, expected);
  assertEquals(all.received[0], "first");
});

Deno.test("SharedPort fails only the call whose request or answer cannot be copied", async () => {
  using all = await linksOf(3);
  await Promise.all([
    assertRejects(() => all.links[0]!.call("echo", () => {}), Error, "clone"),
    all.links[1]!.call("echo", "good"),
    assertRejects(
      () => all.links[2]!.call("uncopiable", undefined),
      ConveyorError,
      "clone",
    ),
  ]);
  assertEquals(all.received, ["good"]);
});

Deno.test("SharedPort delivers the last messages of a closed link, and keeps the others open", async () => {
  using all = await linksOf(2);
  const last = all.links[0]!.call("echo", "last");
  all.links[0]!.close(new ConveyorError(Code.Unavailable, "stopped"));
  await assertRejects(() => last, ConveyorError, "stopped");
  await all.links[1]!.call("echo", "other");
  assertEquals(all.received, ["last", "other"]);
});

Deno.test("SharedPort skips no message when a crash on another port closes it", async () => {
  const stages = new MessageChannel(), crashes = new MessageChannel();
  const received: number[] = [];
  const router = new SharedPort(stages.port1);
  const accepted = Promise.withResolvers<LinkPort>();
  const worker = new SharedPort(stages.port2, accepted.resolve);
  router.open().onmessage = ({ data }) => received.push(data.id);
  const closed = new Promise<number[]>((resolve) => {
    crashes.port1.onmessage = () => {
      router.close();
      resolve([...received]);
    };
  });
  const stage = await accepted.promise;
  stage.postMessage({ kind: "cancel", id: 0 });
  await until(() => received.length === 1);
  crashes.port2.postMessage("crashed");
  for (const id of [1, 2, 3]) stage.postMessage({ kind: "cancel", id });
  const ids = await closed;
  for (const each of [worker, crashes.port1, crashes.port2]) each.close();
  assertEquals(ids, [...ids.keys()]);
});
