/** `ctl test` in its own process, with real functions. */
import { assertEquals, assertMatch } from "@std/assert";
import { ctl } from "../../fixtures/process/ctl.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { runInProcess } from "../../fixtures/process/in_process.ts";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";
import type { Ended } from "../../fixtures/process/server_process.ts";

/** No case may reach the server `API`, or ask for the variable. */
const pipeline = `
id: shop
stages:
  - { id: read, connector: { file: { path: "in/*.csv", delimiter: ";", types: text } } }
  - { id: new, dedupe: { key: json.id, within: 1h } }
  - id: customers
    connector: { sqlite: { path: absent.db, query: "select zip from customers where id = $1" } }
    lookup: { key_fields: [json.id], on_miss: drop }
  - id: price
    function:
      hosts: ["API"]
      code: |
        let count = 0;
        export default async (record) => {
          if (record.json.total < 0) throw Object.assign(new Error("negative total"), { permanent: true });
          if (record.json.rate) record.json.rate = await (await fetch("http://API/" + record.json.rate)).json();
          return { ...record, key: String(++count) };
        };
  - { id: table, connector: { postgres: { url: "\${env:ABSENT}", table: orders } } }
  - { id: alerts, sink: alerts }
edges:
  - read -> new -> customers -> price -> table
  - { from_stage: price, to_stage: alerts, condition: { expression: "record.payload.total > 100" } }
`;

async function test(cases: string, ...args: string[]): Promise<Ended> {
  let ended: Ended, requests = 0;
  await using api = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen: () => {} },
    () => Response.json(++requests),
  );
  const withApi = (text: string) =>
    text.replaceAll("API", `127.0.0.1:${api.addr.port}`);
  await inFolder(async (cwd) => {
    Deno.mkdirSync(`${cwd}/a`);
    const files = {
      "shop.yaml": withApi(pipeline),
      "in.csv": "id;n\n007;1,5\n",
    };
    for (const [name, text] of Object.entries(files)) {
      Deno.writeTextFileSync(`${cwd}/a/${name}`, text);
    }
    if (cases) {
      Deno.writeTextFileSync(`${cwd}/a/shop.test.yaml`, withApi(cases));
    }
    ended = await ctl(["test", ...args], { cwd });
  });
  assertEquals(requests, 0);
  return ended!;
}

Deno.test("test passes cases that hold, each with new variables and keys", async () => {
  const ended = await test(`cases:
  - name: all stages
    input:
      - json: { id: 9007199254740993, total: 100.10, rate: usd }
      - json: { id: 9007199254740993, total: 1 }
      - json: { id: 9007199254740992, total: 1 }
      - json: { id: 3, total: -1 }
      - text: "{"
    lookups:
      customers:
        - { when: { json.id: 9007199254740993 }, found: { zip: 01234 } }
        - { when: { json.id: 3 }, found: { zip: null } }
    fetch: [{ url: "http://API/usd", json: 0.9 }]
    sinks:
      table:
        - { json: { total: 100.1, id: 9007199254740993, rate: 0.9 }, key: 1, metadata.zip: "01234" }
      alerts: [{ json.total: 100.10, json.card: null }]
    dead_letters: [{ stage: price, reason: negative, json.id: 3 }, { stage: customers, reason: JSON }]
  - name: a file
    input: in.csv
    lookups: { customers: [{ found: {} }] }
    sinks: { table: [{ json: { id: "007", n: "1,5" }, key: 1, metadata.line: 2 }] }
`);
  assertEquals(ended, {
    code: 0,
    stdout:
      "ok    a/shop.test.yaml:2  all stages\nok    a/shop.test.yaml:19  a file\n",
    stderr: "2 passed, 0 failed\n",
  });
});

Deno.test("test prints a diff of each sink and of the dead letters, and exits with 1", async () => {
  const { code, stdout, stderr } = await test(
    `cases:
  - name: wrong
    input:
      - json: { id: 9007199254740993, total: 101 }
      - json: { id: 2, total: 1, rate: eur }
    lookups: { customers: [{ found: {} }] }
    sinks: { table: [{ json.id: 9007199254740992 }] }
  - { name: not chosen, input: [] }
`,
    ...["a/shop.yaml", "--case", "wrong"],
  );
  assertEquals([code, stderr], [1, "0 passed, 1 failed\n"]);
  assertEquals(
    stdout.replace(/reason: ".*http:\/\/[\d.:]+\/eur.*", /, "…"),
    `FAIL  a/shop.test.yaml:2  wrong
      sink "table" (- expected, + arrived):
      - { json.id: 9007199254740992 }
      + { json.id: 9007199254740993 }
      sink "alerts" (- expected, + arrived):
      + { json: {"id":9007199254740993,"total":101} }
      dead letters (- expected, + made):
      + { stage: "price", …json: {"id":2,"rate":"eur","total":1} }
`,
  );
});

Deno.test("test refuses wrong cases with their lines, and a folder without cases", async () => {
  const { code, stderr } = await test(`cases:
  - name: misspelt
    input: [{ id: 1 }]
    sink: {}
    sinks:
      tabel: [{ total: 1 }]
    fetch: [{ url: nowhere }]
`);
  assertEquals(code, 64);
  assertEquals(stderr.match(/(?<=yaml:)\d+: \S+/g)?.sort(), [
    "3: cases[0].input[0]",
    "3: cases[0].input[0].id",
    "4: cases[0].sink",
    "6: cases[0].sinks.tabel",
    "6: cases[0].sinks.tabel[0].total",
    "7: cases[0].fetch[0].url",
  ]);
  assertEquals((await test("")).code, 64);
});

/** Runs one case of three records through this transform. */
async function testTransform(transform, given) {
  using folder = new OnceFolder()
    .pipeline({
      read: { connector: { file: { path: "in.jsonl" } } },
      model: transform,
      write: { connector: { file: { path: "out.jsonl" } } },
    });
  const input = [1, 2, 3].map((id) => ({ key: `k${id}`, json: { id } }));
  const cases = [{ name: "a", input, ...given }];
  folder.write("p.test.yaml", JSON.stringify({ cases }));
  return await runInProcess("conveyor", ["test"], { cwd: folder.path });
}

Deno.test("a case fails at a registered transform, until it states that records pass unchanged", async () => {
  const sinks = { write: [1, 2, 3].map((id) => ({ json: { id } })) };
  const { code, stdout } = await testTransform(
    { transform: "model" },
    { sinks },
  );
  assertEquals(code, 1);
  assertMatch(stdout, /stage "model" needs a service .* under "transforms"/);
  const transforms = { model: [{ outputs: [{}] }] };
  const after = await testTransform(
    { transform: "model" },
    { sinks, transforms },
  );
  assertEquals(after.code, 0, after.stdout + after.stderr);
});

Deno.test("a case states the outputs of a transform of any kind", async () => {
  const model = [
    {
      when: { "json.id": 1 },
      outputs: [{ json: "a" }, { text: "b", key: "" }],
    },
    { when: { "json.id": 2 }, error: "too dark" },
    { outputs: [] },
  ];
  const expected = {
    sinks: { write: [{ json: "a", key: "k1" }, { text: "b" }] },
    dead_letters: [{ stage: "model", reason: "too dark", "json.id": 2 }],
  };
  for (
    const stage of [
      { transform: "model", config: { key: "${env:NOT_SET}" } },
      { transform: { url: "${env:NOT_SET}" } },
      { function: "export default () => null;" },
    ]
  ) {
    const stated = (model) =>
      testTransform(stage, { ...expected, transforms: { model } });
    const { code, stdout, stderr } = await stated(model);
    assertEquals(code, 0, stdout + stderr);
    assertMatch((await stated(model.slice(0, 2))).stdout, /has no entry whose/);
  }
});
