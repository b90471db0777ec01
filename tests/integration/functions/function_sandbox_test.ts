/** Goal: a bad function costs its own records only. Method: real processes run each payload as code. */
import {
  assert,
  assertEquals,
  assertRejects,
  assertStringIncludes,
} from "@std/assert";
import {
  Code,
  ConveyorError,
  UnansweredError,
} from "../../../lib/base/errors.ts";
import type { HostedFunction } from "../../../lib/functions/hosted_function.ts";
import { hosted, resultsOf } from "../../fixtures/drivers/function_calls.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { until } from "../../fixtures/time/until.ts";
import { thisSystem } from "../../../lib/base/platform.ts";
import { withSlashes } from "../../../lib/base/systems.ts";

const evaluate = `type Context = { config: object };
export default (r: { text: string }, { config }: Context) => eval(r.text);`;

/** Runs each case between two good records. */
async function assertResults(
  it: HostedFunction,
  cases: Record<string, string>,
): Promise<void> {
  for (const [code, expected] of Object.entries(cases)) {
    const [before, result, after] = await resultsOf(it, ["r", code, "r"]);
    assertEquals([before, after], ["r", "r"], code);
    assertStringIncludes(result!, expected);
  }
}

Deno.test("a function that throws or returns nonsense fails only that record", async () => {
  await using it = hosted(evaluate);
  await assertResults(it, {
    "[{ text: config.unit }, { json: 2n ** 64n }]": "kg,18446744073709551616",
    "throw new Error('no')": "no (line 2 of the function)",
    "Promise.reject('late')": "late",
    "throw Object.create(null)": "cannot be shown",
    "(function f() { f() })()": "Maximum call stack",
    "r.json": "the payload is not JSON",
    "undefined": "but returned undefined",
    "[r, 5]": "but returned 5",
    "({})": 'must have "json", "text" or "bytes"',
    "({ total: 1 })": 'a record has no field "total"',
    "({ ...r, key: 1 })": '"key" of a returned record',
    "({ ...r, metadata: { n: 1 } })": '"metadata.n" of a returned record',
    "({ ...r, eventTime: 1 })": "a Date or { seconds: bigint, nanos: number }",
    "({ ...r, eventTime: new Date(NaN) })": "must be a valid Date",
    "r.id.sequenceNumber = -1n, r": "id.sequenceNumber",
    "const a = []; a[0] = a; ({ json: a })": "circular",
    "Deno.exit(1)": "must not exit",
    "Promise.reject(1), new Promise((go) => setTimeout(go, 1, { text: 'on' }))":
      "on",
    "console.table([]), process.stdout.write('\\n'), { text: 'printed' }":
      "printed",
  });
});

Deno.test("a function that never ends fails only that record", async () => {
  await using it = hosted(evaluate, { timeoutMs: 500 });
  const late = "ran longer than its timeout of 500 ms";
  await assertResults(it, { "for (;;);": late, "new Promise(() => {})": late });
});

Deno.test("a function that eats memory fails only that record, and a slow leak fails none", async () => {
  await using it = hosted(evaluate, { memoryMib: 64 });
  const full = "used more than its memory_mib of 64";
  await assertResults(it, {
    "for (const a = [];;) a.push({})": full,
    "for (const a = [];;) a.push(new Uint8Array(1e6).fill(1))": full,
  });
  const leaks = Array(100).fill(
    "(self.a ??= []).push(Array(2e5).fill(0.5)), r",
  );
  assertEquals(await resultsOf(it, leaks), leaks);
});

Deno.test("a function has no network, files or environment", () =>
  inFolder(async (folder) => {
    let requests = 0;
    await using server = Deno.serve({
      hostname: "127.0.0.1",
      port: 0,
      onListen() {},
    }, () => new Response(`${++requests}`));
    const url = `http://127.0.0.1:${server.addr.port}/a.js`;
    const file = withSlashes(`${folder}/a.js`, thisSystem);
    await Deno.writeTextFile(file, "export default (r) => r");
    const none = "a function has no network, files or environment";
    await using it = hosted(evaluate);
    await assertResults(it, {
      [`fetch("${url}")`]: none,
      [`import("${url}")`]: none,
      [`import("file://${file}")`]: none,
      [`Deno.writeTextFile("${file}", "")`]: none,
      [`import("node:fs").then((fs) => fs.readFileSync("${file}"))`]: none,
      [`new Deno.Command(Deno.execPath(), { args: ["-V"] }).output()`]: none,
      "Deno.env.get('TZ')": none,
      "caches.open('a')": "Failed to create cache storage",
    });
    for (const module of [url, `file://${file}`]) {
      await assertRejects(
        () => hosted(`export { default } from "${module}"`).check(),
        ConveyorError,
        none,
      );
    }
    assertEquals(requests, 0);
  }));

Deno.test("code that does not load is refused with its line, and its records wait", async () => {
  for (
    const [code, message] of Object.entries({
      "type A = 1;\n\nconst a: = 1": "(line 3 of the function)",
      "\nthrow new Error('early')": "early (line 2 of the function)",
      "(record) => record": "the default export must be a function",
      "import './other.ts'": "cannot import files",
      "import 'zod'": '"npm:NAME@VERSION"',
    })
  ) {
    const error = await assertRejects(
      () => hosted(code).check(),
      ConveyorError,
      message,
    );
    assertEquals(error.code, Code.InvalidArgument);
  }
  await using broken = hosted("1");
  const error = await assertRejects(
    () => resultsOf(broken, ["r"]),
    UnansweredError,
  );
  assertEquals(error.reason, "unsent");
});

Deno.test("calls at the same time get their own answers, and close() blames no record", async () => {
  await using it = hosted(evaluate);
  const batches = Array.from({ length: 12 }, (_, at) => [`${at}, r`]);
  assertEquals(
    await Promise.all(batches.map((each) => resultsOf(it, each))),
    batches,
  );
  const open = assertRejects(
    () => resultsOf(it, ["for (;;);"]),
    UnansweredError,
  );
  await it.close();
  await open;
});

Deno.test("a function starts after Deno was updated under the running program", () =>
  inFolder(async (folder) => {
    const [deno, update] = [`${folder}/deno`, `${folder}/update`];
    await Deno.copyFile(Deno.execPath(), deno);
    await Deno.symlink(Deno.execPath(), update);
    const program = `
      import { hosted } from "./tests/fixtures/drivers/function_calls.ts";
      Deno.renameSync("${update}", "${deno}");
      await hosted("export default (r) => r").check();`;
    const { code, stderr } = await new Deno.Command(deno, {
      args: ["eval", program],
      cwd: new URL("../../../", import.meta.url),
    }).output();
    assertEquals(code, 0, new TextDecoder().decode(stderr));
  }));

Deno.test("an idle function's process ends, and the next record starts another", async () => {
  await using it = hosted(evaluate, {}, 1);
  const [pid] = await resultsOf(it, ["({ json: Deno.pid })"]);
  await until(() => {
    try {
      Deno.kill(Number(pid), 0);
      return false;
    } catch {
      return true;
    }
  });
  assertEquals(await resultsOf(it, ["r"]), ["r"]);
});

Deno.test("the garbage of single records does not pile up in a function's heap", async () => {
  await using it = hosted(
    "export default (record) => ({ ...record, json: Deno.memoryUsage().heapUsed });",
  );
  const sizes: number[] = [];
  while (sizes.length < 1_500) sizes.push(Number(await resultsOf(it, ["1"])));
  const swing = Math.max(...sizes) - Math.min(...sizes);
  assert(swing < 4 * 2 ** 20, `the heap swings by ${swing} bytes`);
});
