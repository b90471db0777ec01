/** Goal: a stop or an edit wastes little work behind a slow request. Method: an answer that outlasts the usual time of a stop. */
import { assert, assertEquals } from "@std/assert";
import { drainTimeoutMs } from "../../../lib/core/net/limits.ts";
import {
  answeredIn,
  askingFolder,
  numberIn,
  numbersTo,
} from "../../fixtures/drivers/asking_folder.ts";
import { LoopbackApi } from "../../fixtures/mocks/loopback_api.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";

Deno.test("a stop behind a slow request repeats no request", async () => {
  const rows = 400;
  await using api = new LoopbackApi(async (url) => {
    const ms = numberIn(url) === 10 ? 2 * drainTimeoutMs : 100;
    await new Promise((go) => setTimeout(go, ms));
    return new Response("fine");
  });
  using folder = askingFolder(api, { rows });
  await using first = folder.start("once p.yaml --data-dir data");
  await until(() => api.requests.length >= 100);
  first.signal("SIGTERM");
  await first.ended();
  assert(api.requests.length < rows, "the stop has waited for all rows");
  api.answer = () => new Response("fine");
  await folder.once("--data-dir data");
  assertEquals(
    [answeredIn(folder), api.requests.length],
    [numbersTo(rows), rows],
  );
});

Deno.test("a replaced function does not work on behind a slow request", async () => {
  const rows = 300;
  const edited = Promise.withResolvers<void>();
  await using api: LoopbackApi = new LoopbackApi(async ({ pathname }) => {
    if (pathname === "/new") return new Response("new");
    const ms = api.requests.length === 1 ? drainTimeoutMs + 2_000 : 100;
    await edited.promise;
    await new Promise((go) => setTimeout(go, ms));
    return new Response("old");
  });
  await using sink = new LoopbackApi(() => new Response());
  await using router = await HostedRouter.start();
  const apply = (path: string) =>
    router.apply(`
id: p
enabled: true
stages:
  - { id: in, connector: { generate: { count: ${rows}, rate: 100000 } } }
  - id: ask
    function:
      hosts: ["${api.host}"]
      concurrency: 4
      timeout: 2m
      code: "export default async () => ({ text: await (await fetch('${api.url}${path}')).text() })"
  - { id: out, connector: { http: { url: "${sink.url}" } } }
edges: [in -> ask -> out]`);
  try {
    await apply("/old");
    await until(() => api.requests.length > 0);
    await apply("/new");
  } finally {
    edited.resolve();
  }
  await until(() => sink.requests.length >= rows);
  assertEquals(sink.requests.length, rows);
  assert(api.requests.length < 1.3 * rows, `${api.requests.length} requests`);
});

Deno.test("a router with a longer drain timeout repeats nothing behind a slow request", async () => {
  const rows = 50;
  await using api: LoopbackApi = new LoopbackApi(async () => {
    if (api.requests.length > 1) return new Response();
    await until(() => api.requests.length >= rows);
    await new Promise((go) => setTimeout(go, 1.5 * drainTimeoutMs));
    return new Response();
  });
  const args = ["--drain-timeout-ms", "120000"];
  await using router = await HostedRouter.start({ args });
  const path = `${router.folder}/in.jsonl`;
  await Deno.writeTextFile(path, "{}\n".repeat(rows));
  await router.apply(`
id: p
enabled: true
stages:
  - { id: in, connector: { file: { path: in.jsonl } } }
  - id: ask
    function:
      hosts: ["${api.host}"]
      concurrency: 4
      timeout: 1m
      code: "export default (r) => fetch('${api.url}').then(() => r)"
  - { id: out, connector: log }
edges: [in -> ask -> out]`);
  await until(() => api.requests.length >= rows);
  const first = router.process;
  await router.restart(
    "SIGTERM",
    () => Deno.writeTextFile(path, '{"isLast":true}\n', { append: true }),
  );
  await until(() => router.logged.some((text) => text.includes("isLast")));
  assertEquals(
    [HostedRouter.logged(first).length, api.requests.length],
    [rows, rows + 1],
  );
});
