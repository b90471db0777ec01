/** Goal: a stop of `once` keeps the results behind a slow request. Method: an answer that outlasts the usual time of a stop. */
import { assert, assertEquals } from "@std/assert";
import { drainTimeoutMs } from "../../../lib/net/limits.ts";
import {
  answeredIn,
  askingFolder,
  numberIn,
  numbersTo,
} from "../../fixtures/drivers/asking_folder.ts";
import { LoopbackApi } from "../../fixtures/mocks/loopback_api.ts";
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
  assertEquals([answeredIn(folder), api.requests.length], [
    numbersTo(rows),
    rows,
  ]);
});
