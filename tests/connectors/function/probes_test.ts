/** Goal: a bad record is found although no record of another key follows it, and an outage still costs no record. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { DeadLetterClient, SourceClient } from "@conveyor/grpc";
import {
  answeredIn,
  askingFolder,
  numberIn,
  numbersTo,
} from "../../fixtures/drivers/asking_folder.ts";
import { LoopbackApi } from "../../fixtures/mocks/loopback_api.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";

const bytes = (text: string) => new TextEncoder().encode(text);
const failure = () => new Response("no way", { status: 500 });

function usualAnswer({ pathname }: URL): Response {
  if (pathname.includes("bad")) return failure();
  const headers = { "content-encoding": "gzip" };
  return new Response("fine", pathname.includes("broken") ? { headers } : {});
}

const variants = [
  { method: "GET", option: "rate: 500", repeats: true },
  { method: "POST", option: "replaces_by: nothing", repeats: true },
  { method: "POST", option: "", repeats: false },
  { method: "PUT", option: "", repeats: false },
];

for (const { method, option, repeats } of variants) {
  Deno.test(`probes find the bad records of a function with ${method} ${option}`, async (t) => {
    await using api = new LoopbackApi(usualAnswer);
    await using router = await HostedRouter.start();
    await router.apply(`
id: p
enabled: true
stages:
  - { id: in, source: in }
  - id: ask
    retry: { max_attempts: 2, initial_backoff: 1ms, max_backoff: 2ms }
    ${option}
    function:
      hosts: ["${api.host}"]
      code: |
        export default (r) => fetch("${api.url}/" + r.text, { method: "${method}" }).then(() => r);
  - { id: out, connector: log }
edges: [in -> ask -> out]`);
    await using source = await SourceClient.connect(router.url, "in");
    await using letters = await DeadLetterClient.connect(router.url);
    /** The first letter of a record is its key. */
    const send = async (all: string, reason = "answered 500: no way") => {
      const texts = all.split(" ");
      const good = texts.filter((text) => !/bad|broken/.test(text));
      const seen = router.logged.length;
      api.requests.length = 0;
      await source.push(
        texts.map((text) => ({ key: bytes(text[0]!), payload: bytes(text) })),
      );
      await until(() => router.logged.length >= seen + good.length);
      assertEquals(router.logged.slice(seen), good);
      const found = await Array.fromAsync(letters.list({ pipelineId: "p" }));
      assertEquals(found.length, texts.length - good.length);
      for (const each of found) assertStringIncludes(each.errorMessage, reason);
      await letters.discard({ pipelineId: "p" });
    };

    if (repeats) {
      await t.step("the first records of the only key", async () => {
        await send("a-bad a-bad a1 a2");
        assertEquals(api.requests.slice(-2), ["/a1", "/a2"]);
      });
      await t.step(
        "the first record of each key",
        () => send("a-bad b-bad a3 b3"),
      );
      await t.step("the last records", () => send("a4 a-bad c-bad"));
      await t.step(
        "a broken answer",
        () => send("a5 a-broken", "Cannot reach"),
      );
    }

    await t.step(
      "a bad record before another key",
      () => send("a-bad a6 b5 c5"),
    );
    await t.step(
      "an outage at the last record repeats no write that can replace",
      async () => {
        await send("b6");
        api.answer = () =>
          api.requests.length > 40 ? new Response() : failure();
        for (const text of ["c6", "c7"]) {
          await send(text);
          assertEquals(new Set(api.requests).size, repeats ? 2 : 1);
        }
      },
    );

    await t.step("an outage behind a cache", async () => {
      api.answer = ({ pathname }) =>
        pathname === "/c7" || api.requests.length > 150
          ? new Response()
          : failure();
      const texts = [..."abcdefghijkl"].map((letter) => `c${letter}`);
      await send(texts.join(" "));
      assertEquals(
        api.requests.slice(-texts.length),
        texts.map((text) => `/${text}`),
      );
      // No write has overtaken an earlier write of its key.
      if (!repeats) assertEquals(api.requests, api.requests.toSorted());
    });
  });
}

Deno.test("once finds a bad last record, if its POST replaces nothing", async () => {
  await using api = new LoopbackApi((url) =>
    numberIn(url) === 5 ? failure() : new Response("fine")
  );
  const stage = { retry: { max_backoff: "100ms" }, replaces_by: "nothing" };
  using folder = askingFolder(api, { rows: 6, keys: 1, stage, method: "POST" });
  const { stdout, stderr } = await folder.run("once p.yaml");
  assertEquals(answeredIn(folder), numbersTo(5), stderr);
  assertStringIncludes(stdout + stderr, "while others passed");
});

for (const keys of [0, 1]) {
  Deno.test(`a failing last record repeats no finished POST, with ${keys} keys`, async () => {
    let failuresLeft = 30;
    await using api = new LoopbackApi((url) =>
      numberIn(url) === 5 && failuresLeft-- > 0
        ? failure()
        : new Response("sent")
    );
    const stage = { retry: { initial_backoff: "1ms", max_backoff: "2ms" } };
    using folder = askingFolder(api, { rows: 6, keys, stage, method: "POST" });
    const { stderr } = await folder.run("once p.yaml");
    assertEquals(
      api.requests.filter((path) => path !== "/5").sort(),
      numbersTo(5).map((n) => `/${n}`),
    );
    assertEquals(answeredIn(folder), numbersTo(6), stderr);
  });
}

Deno.test("once names both options if it gives up at the last POST", async () => {
  await using api = new LoopbackApi((url) =>
    numberIn(url) === 5 ? failure() : new Response("sent")
  );
  using folder = askingFolder(api, { rows: 6, method: "POST" });
  const { stderr } = await folder.run("once p.yaml --wait 2s");
  assertEquals(answeredIn(folder), numbersTo(5), stderr);
  assertStringIncludes(stderr, "on_error: dead_letter");
  assertStringIncludes(stderr, "replaces_by: nothing");
});
