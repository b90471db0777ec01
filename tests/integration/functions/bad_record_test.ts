/** Goal: no failure of a function's server costs a record, or the order, unless the stage states `dead_letter`. */
import { assertEquals } from "@std/assert";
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
const echo = ({ pathname }: URL) => new Response(pathname.slice(1));
const answering = (status: number) => () => new Response("no\nway", { status });

Deno.test("a function with hosts lets its records wait at each failure of its server", async (t) => {
  await using api = new LoopbackApi(echo);
  await using router = await HostedRouter.start();
  // A record with "-" passes without a request. The request for "silent" has little time.
  // A record with "+" uses node:http.
  await router.apply(`
id: p
enabled: true
stages:
  - { id: in, source: in }
  - id: ask
    retry: { max_attempts: 2, initial_backoff: 1ms, max_backoff: 2ms }
    function:
      hosts: ["${api.host}"]
      concurrency: 4
      code: |
        import http from "node:http";
        const byNode = (url) => new Promise((done, fail) =>
          http.get(url, (answer) => {
            const { statusCode: status } = answer.resume();
            if (status === 200) done();
            else fail(Object.assign(new Error("answered " + status), { status }));
          }).on("error", fail));
        export default async (r) => {
          if (r.text[0] === "-") return r;
          if (r.text[0] === "+") return await byNode("${api.url}/" + r.text.slice(1)).then(() => r);
          const signal = r.text === "silent" ? AbortSignal.timeout(20) : null;
          return { text: await (await fetch("${api.url}/" + r.text, { signal })).text() };
        };
  - { id: out, connector: log }
edges: [in -> ask -> out]`);
  await using source = await SourceClient.connect(router.url, "in");
  await using letters = await DeadLetterClient.connect(router.url);
  const push = (texts: readonly string[], hasKeys = false) =>
    source.push(texts.map((text) => ({
      key: bytes(hasKeys ? text : ""),
      payload: bytes(text),
    })));
  let seen = 0;
  const assertEnd = async (written: readonly string[]) => {
    await until(() => router.logged.length >= seen + written.length);
    assertEquals(router.logged.slice(seen), written);
    seen += written.length;
    assertEquals((await letters.stats()).count, 0n);
  };

  for (
    const [status, hasKeys, via] of [
      [500, true, ""],
      [502, false, ""],
      [503, true, ""],
      [504, false, "+"],
    ] as const
  ) {
    await t.step(`${status} for all records, and then for one`, async () => {
      api.requests.length = 0;
      api.answer = answering(status);
      const good = ["-1", "-2", `${via}a`, `${via}b`];
      const pushed = push([`${via}bad`, ...good], hasKeys);
      await until(() => api.requests.length > 80);
      assertEquals((await letters.stats()).count, 0n);
      api.answer = (url) =>
        url.pathname === "/bad" ? answering(status)() : echo(url);
      await until(() => api.requests.length > 120);
      api.answer = echo;
      await pushed;
      await assertEnd([`${via}bad`, ...good]);
    });
  }

  await t.step("no answer for one record", async () => {
    const end = Promise.withResolvers<void>();
    api.answer = async (url) => {
      if (url.pathname === "/silent") await end.promise;
      return echo(url);
    };
    const pushed = push(["a", "silent", "b"]);
    await until(() =>
      api.requests.filter((path) => path === "/silent").length > 5
    ).finally(end.resolve);
    await pushed;
    await assertEnd(["a", "silent", "b"]);
  });

  for (const [status, times] of [[503, 5], [429, 30]] as const) {
    await t.step(`${status} for each record ${times} times`, async () => {
      api.requests.length = 0;
      api.answer = (url) =>
        url.pathname[1] === "x" &&
          api.requests.filter((path) => path === url.pathname).length <= times
          ? answering(status)()
          : echo(url);
      const texts = [..."12345678"].flatMap((n) => [`x${n}`, n, n, n]);
      await push(texts);
      await assertEnd(texts);
    });
  }
});

Deno.test("a 500 for one record is no outage for on_unavailable", async () => {
  await using api = new LoopbackApi((url) =>
    numberIn(url) === 5 ? answering(500)() : echo(url)
  );
  const stage = { on_unavailable: "dead_letter", on_error: "dead_letter" };
  using folder = askingFolder(api, { rows: 60, stage, method: "POST" });
  const { stderr } = await folder.run("once p.yaml");
  assertEquals(answeredIn(folder), numbersTo(60).toSpliced(5, 1), stderr);
});
