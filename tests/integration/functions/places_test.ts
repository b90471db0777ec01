/** Goal: a slow request leaves no other place of a function idle, and order, bounds and stops hold. Method: held answers. */
import { assert, assertEquals } from "@std/assert";
import { readAnswer } from "../../../lib/core/records/function_answer.ts";
import { resolveRetryPolicy } from "../../../lib/base/retry_option.ts";
import {
  answeredIn,
  askingFolder,
  numberIn,
  numbersTo,
} from "../../fixtures/drivers/asking_folder.ts";
import {
  hosted,
  noLimits,
  processBatch,
} from "../../fixtures/drivers/function_calls.ts";
import { LoopbackApi } from "../../fixtures/mocks/loopback_api.ts";
import { until } from "../../fixtures/time/until.ts";

const small = { batch: { max_records: 10 } };

for (const [keys, parallelism] of [[0, 1], [10, 1], [10, 3]] as const) {
  Deno.test(`later batches pass a slow request, with ${keys} keys in ${parallelism} lanes`, async () => {
    const rows = 60;
    const open = new Set<number>();
    const faults: string[] = [];
    const ofKey = (all: number[], n: number) =>
      all.filter((each) => each % (keys || rows) === n % (keys || rows));
    await using api: LoopbackApi = new LoopbackApi(async (url) => {
      const n = numberIn(url);
      if (open.size >= 4 || ofKey([...open], n).length > 0) {
        faults.push(`${n} beside ${[...open]}`);
      }
      if (
        n === 20 && api.requests.filter((path) => path === "/20").length === 1
      ) {
        return new Response(null, { status: 429 });
      }
      open.add(n);
      if (n === 3) await until(() => api.requests.length >= 45);
      else await new Promise((go) => setTimeout(go, n % 7));
      open.delete(n);
      return new Response("fine");
    });
    using folder = askingFolder(api, {
      rows,
      keys,
      stage: { ...small, parallelism },
    });
    await folder.once();
    const answered = answeredIn(folder);
    assertEquals([faults, api.requests.length], [[], rows + 1]);
    if (parallelism === 1) assertEquals(answered, numbersTo(rows));
    for (const n of numbersTo(keys)) {
      assertEquals(ofKey(answered, n), ofKey(numbersTo(rows), n));
    }
  });
}

Deno.test("results go on while requests are open, and a stop repeats none of them", async () => {
  const stopping = Promise.withResolvers<void>();
  await using api = new LoopbackApi(async (url) => {
    if (numberIn(url) >= 30) await stopping.promise;
    await new Promise((go) => setTimeout(go, 100));
    return new Response("fine");
  });
  using folder = askingFolder(api, { rows: 400 });
  await using first = folder.start("once p.yaml --data-dir data");
  try {
    await until(() => answeredIn(folder).length === 30);
    first.signal("SIGTERM");
  } finally {
    stopping.resolve();
  }
  await first.ended();
  assert(api.requests.length < 400, "the stop has waited for the whole batch");
  api.answer = () => new Response("fine");
  await folder.once("--data-dir data");
  assertEquals(
    [answeredIn(folder), api.requests.length],
    [numbersTo(400), 400],
  );
});

/** Each payload is code. The stage always has further records, but sends only these. */
function fed({ host, url }: LoopbackApi, timeoutMs = 60_000) {
  const it = hosted(
    `const get = async (path, init) => ({ text: await (await fetch("${url}" + path, init)).text() });
    export default (r) => eval(r.text);`,
    { network: { hosts: [host], concurrency: 2, rate: 0 }, timeoutMs },
  );
  const call = async (
    codes: readonly string[],
    goesOn = () => true,
    lostAnswer = () => {},
  ) => {
    const records = codes.map((code) => ({
      id: { sourceId: "a" },
      payload: new TextEncoder().encode(code),
    }));
    const request = processBatch.request.encode({ inputBatch: { records } });
    const feed = {
      retry: resolveRetryPolicy(),
      goesOn,
      takeMore: () => true,
      isRated: false,
      replacesNothing: false,
    };
    const answer = await it.call(request, { ...noLimits, feed, lostAnswer });
    const { outcomes, halt } = readAnswer(answer, codes.length);
    return halt ? [...outcomes, halt.message] : outcomes;
  };
  return { call, [Symbol.asyncDispose]: () => it.close() };
}

Deno.test("the results behind a slow request are bounded", async () => {
  let questions = 0;
  await using api: LoopbackApi = new LoopbackApi(async (url) => {
    if (numberIn(url) === 0) await until(() => questions > 10);
    return new Response("x".repeat(2 ** 20));
  });
  await using it = fed(api);
  await it.call(numbersTo(40).map((n) => `get("/${n}")`), () => {
    if (api.requests.length >= 9) questions++;
    return true;
  });
  assertEquals(api.requests.length, 9);
});

Deno.test("a record ends without a next call, and its lost write is reported later", async () => {
  const answer = Promise.withResolvers<Response>();
  await using api = new LoopbackApi(({ pathname }) =>
    pathname === "/put" ? answer.promise : new Response("fine")
  );
  await using it = fed(api);
  const codes = ['get("/put", { method: "PUT" }).catch(() => get("/next"))'];
  const early = await it.call(codes);
  answer.resolve(new Response(null, { status: 502 }));
  await until(() => api.requests.includes("/next"));
  let isLost = false;
  const late = await it.call(codes, () => false, () => isLost = true);
  assertEquals(
    [early, late, isLost, api.requests],
    [[], [1], true, [
      "/put",
      "/next",
    ]],
  );
});

Deno.test("a record that hangs fails although further calls keep coming", async () => {
  await using api = new LoopbackApi(() => new Response("fine"));
  await using it = fed(api, 500);
  let outcomes: readonly unknown[] = [];
  while (outcomes.length === 0) {
    outcomes = await it.call(["new Promise(() => {})"]);
  }
  assertEquals(outcomes, [
    "the function ran longer than its timeout of 500 ms",
  ]);
});

Deno.test("after the dead letter of a failing record, the newest record of each key arrives last", async () => {
  await using api: LoopbackApi = new LoopbackApi(async (url) => {
    if (numberIn(url) > 0) return new Response("fine");
    await until(() => api.requests.includes("/5"));
    return new Response(null, { status: 500 });
  });
  const retry = { initial_backoff: "1ms", max_backoff: "2ms" };
  using folder = askingFolder(api, {
    rows: 6,
    keys: 2,
    stage: { retry, on_error: "dead_letter" },
  });
  await folder.once("", 1);
  assertEquals(answeredIn(folder).sort(), [1, 2, 3, 4, 5]);
  assertEquals(api.requests.findLast((path) => /[135]/.test(path)), "/5");
});

Deno.test("a call waits for a place that records of another call hold", async () => {
  let questions = 0;
  await using api = new LoopbackApi(async ({ pathname }) => {
    if (pathname === "/slow") await until(() => questions > 1);
    return new Response("fine");
  });
  await using it = fed(api);
  await it.call(['get("/quick")', 'get("/slow")', 'get("/slow")']);
  await it.call(['get("/other")'], () => ++questions > 0);
  await until(() => api.requests.includes("/other"));
});

Deno.test("a call that comes after a break does not wait for a slow request", async () => {
  await using api: LoopbackApi = new LoopbackApi(async ({ pathname }) => {
    const awaited = pathname === "/slow" ? "/other" : pathname;
    await until(() => isAnswered && api.requests.includes(awaited));
    return new Response("fine");
  });
  let isAnswered = false;
  await using it = fed(api);
  await it.call(['get("/first").then(() => get("/slow"))']);
  isAnswered = true;
  await until(() => api.requests.includes("/slow"));
  const other = it.call(['get("/other")']);
  await until(() => api.requests.includes("/other"));
  await other;
});

Deno.test("a kill with open requests loses no record", async () => {
  const killed = Promise.withResolvers<void>();
  await using api = new LoopbackApi(async (url) => {
    if (numberIn(url) === 30) await killed.promise;
    return new Response("fine");
  });
  using folder = askingFolder(api, { rows: 100, stage: small });
  await using first = folder.start("once p.yaml --data-dir data");
  try {
    await until(() =>
      answeredIn(folder).length === 30 && api.requests.length === 100
    );
    first.signal("SIGKILL");
    await first.ended();
  } finally {
    killed.resolve();
  }
  await folder.once("--data-dir data");
  assertEquals([...new Set(answeredIn(folder))], numbersTo(100));
});

Deno.test("a given --wait also limits the wait for a quota", async () => {
  const headers = { "retry-after": "1" };
  await using api: LoopbackApi = new LoopbackApi(() =>
    new Response("", { status: api.requests.length > 10 ? 200 : 429, headers })
  );
  using folder = askingFolder(api, { rows: 1 });
  const { code, stderr } = await folder.run("once p.yaml --wait 100ms");
  assertEquals([code, /answered 429/.test(stderr)], [69, true], stderr);
});

Deno.test("a function keeps to a server's limit of open requests", async () => {
  const rows = 30;
  let open = 0;
  await using api: LoopbackApi = new LoopbackApi(async () => {
    const headers = { "retry-after": "3" };
    if (open >= 2) return new Response("", { status: 429, headers });
    open++;
    await until(() => api.requests.length >= 4);
    await new Promise((go) =>
      setTimeout(go, api.requests.length > 4 ? 50 : 2_000)
    );
    open--;
    return new Response("fine");
  });
  using folder = askingFolder(api, { rows });
  await folder.once();
  assertEquals(
    [answeredIn(folder), api.requests.length],
    [numbersTo(rows), rows + 2],
  );
});
