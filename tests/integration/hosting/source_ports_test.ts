/**
 * Goal: a port takes requests as soon as `apply` returns, stays open during edits, and checks its JSON Schema.
 * Method: one router, and senders that never repeat a request.
 */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";

function fileWith(connector) {
  return `id: p
enabled: true
stages:
  - { id: in, connector: ${JSON.stringify(connector)} }
  - { id: out, connector: { file: { path: out.jsonl } } }
edges: [in -> out]
`;
}

const linesAt = ({ folder }) =>
  Deno.readTextFileSync(`${folder}/out.jsonl`).split("\n").slice(0, -1);

async function post(url, body, token) {
  const headers = {
    "content-type": "application/json",
    ...token && { authorization: `Bearer ${token}` },
  };
  const answer = await fetch(`http://${url}`, {
    method: "POST",
    body,
    headers,
  });
  return `${answer.status} ${await answer.text()}`;
}

/** Sends without a pause until the edits are done. Returns the answers. */
async function answersDuring(edits, send) {
  let isDone = false;
  const done = edits().finally(() => isDone = true);
  const answers = [];
  while (!isDone) answers.push(await send(answers.length).catch(String));
  await done;
  return answers;
}

const value_schema = { type: "json", text: '{"required":["id"]}' };

Deno.test("a webhook is open after apply, and takes each edit without refusing a request", async () => {
  await using router = await HostedRouter.start({ env: { KEY: "hunter2" } });
  const listen = `127.0.0.1:${freePort()}`;
  const apply = (more) => router.apply(fileWith({ http: { listen, ...more } }));
  const sent = (id) => post(listen, `{"id":${id}}`, "hunter2");
  await apply({});
  assertMatch(await post(listen, "{}"), /^200/);
  const answers = await answersDuring(async () => {
    await apply({ token: "${env:KEY}", collect: false });
    assertMatch(await post(listen, "{}"), /^401/);
    await apply({ format: "raw", value_schema, max_bytes: 50 });
    assertMatch(await post(listen, "{}"), /^422 .*required property 'id'/);
    assertMatch(await post(listen, "{"), /^422/);
    assertMatch(await post(listen, `{"id":"${"x".repeat(50)}"}`), /^413/);
    await apply({ keep_headers: ["x-a"] });
  }, sent);
  assertEquals(new Set(answers), new Set(['200 {"accepted":1}']));
  assertEquals(linesAt(router), [
    "{}",
    ...answers.map((_, id) => `{"id":${id}}`),
  ]);

  const moved = `127.0.0.1:${freePort()}`;
  await apply({ listen: moved });
  assertMatch(await post(moved, "{}"), /^200/);
  await until(() => sent(0).then(() => false, () => true));
});

Deno.test("an edit keeps the port of OTLP open", async () => {
  await using router = await HostedRouter.start({ env: { KEY: "hunter2" } });
  const listen = `127.0.0.1:${freePort()}`;
  const apply = (more) =>
    router.apply(
      fileWith({ otlp: { listen, protocol: "http", split: true, ...more } }),
    );
  const send = (id, token) =>
    post(
      `${listen}/v1/logs`,
      `{"resourceLogs":[{"scopeLogs":[{"logRecords":[{"body":{"stringValue":"n${id}"}}]}]}]}`,
      token,
    );
  await apply({});
  const answers = await answersDuring(
    () => apply({ token: "${env:KEY}" }),
    (id) => send(id, "hunter2"),
  );
  assert(answers.every((it) => it.startsWith("200")), `${new Set(answers)}`);
  assertEquals(linesAt(router).length, answers.length);
  assertMatch(await send(0), /^401/);
});

Deno.test("trace does not know a number below the offset that no record had", async () => {
  await using router = await HostedRouter.start();
  const listen = `127.0.0.1:${freePort()}`;
  await router.apply(fileWith({ http: { listen } }));
  await post(listen, "{}");
  let partition;
  await until(async () => {
    const { stdout } = await router.ctl("offsets", "p/in", "-o", "json");
    partition = JSON.parse(stdout || "[]")[0]?.partition;
    return partition !== undefined;
  });
  const { code, stderr } = await router.ctl(
    ...`trace p/in 31242573906 --partition ${partition}`.split(" "),
  );
  assertEquals(code, 1);
  assertMatch(stderr, /no router or sidecar knows this sequence number/);
});

Deno.test("the schema {} takes all JSON", async () => {
  await using router = await HostedRouter.start();
  const listen = `127.0.0.1:${freePort()}`;
  const any = { type: "json", text: "{}" };
  await router.apply(
    fileWith({ http: { listen, format: "raw", value_schema: any } }),
  );
  assertMatch(await post(listen, "{}"), /^200/);
  assertEquals(linesAt(router), ["{}"]);
});
