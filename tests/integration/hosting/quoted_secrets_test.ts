/** A server quotes the secrets of a sink and of a function. No place that shows its error has them. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { QuotingServer, shows } from "../../fixtures/mocks/quoting_server.ts";
import { ctl } from "../../fixtures/process/ctl.ts";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { ownerHeaders } from "../../fixtures/routers/dashboard_login.ts";
import {
  HostedRouter,
  onLoopback,
} from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";

const secrets = ["in-the-path", "in/the+query", "a-bearer", "pass:w0rd/?"];

const code = `export default async (_record, { secrets }) => {
  const headers = { authorization: secrets.auth };
  const words = await (await fetch(secrets.hook, { headers })).text();
  console.log("console", words);
  Deno.stderr.writeSync(new TextEncoder().encode("stream " + words + "\\n"));
  throw Object.assign(new Error("thrown " + words), { permanent: true });
}`;

function pipeline(server: QuotingServer): string {
  const url = "${env:HOOK}", auth = "${env:AUTH}";
  const basic = { url, username: "shop", password: "${env:PASSWORD}" };
  const hosts = [new URL(server.origin).host];
  return JSON.stringify({
    id: "p",
    enabled: true,
    stages: [
      { id: "in", connector: { generate: { count: 1 } } },
      { id: "basic", connector: { http: basic } },
      {
        id: "bearer",
        connector: { http: { url, headers: { authorization: auth } } },
      },
      { id: "call", function: { code, hosts, secrets: { hook: url, auth } } },
      { id: "out", connector: { log: {} } },
    ],
    edges: ["in -> basic", "in -> bearer", "in -> call -> out"],
  });
}

Deno.test("quoted secrets stay out of logs, dead letters, the dashboard and the output of commands", async () => {
  await using server = new QuotingServer();
  server.status = 422;
  const [path, query, token, password] = secrets;
  const env = {
    HOOK: `${server.origin}/hooks/${path}?t=${encodeURIComponent(query!)}`,
    AUTH: `Bearer ${token}`,
    PASSWORD: password!,
  };
  const http = `127.0.0.1:${freePort()}`;
  await using router = await HostedRouter.start({ env, http });
  const headers = await ownerHeaders(router.url);
  const get = async (path: string): Promise<string> =>
    await (await fetch(`http://${http}/${path}`, { headers })).text();
  const said = async (...args: string[]): Promise<string> =>
    Object.values(await router.ctl(...args)).join("\n");

  const applied = await router.apply(pipeline(server));
  await until(async () =>
    /^conveyor_dead_letters 3/m.test(await get("metrics"))
  );
  await router.process.line("stream ");
  const [once, letters, dashboard, ...others] = await Promise.all([
    ctl(["once", "pipeline.yaml"], {
      cwd: router.folder,
      env,
      deno: onLoopback,
    })
      .then(({ stdout, stderr }) => stdout + stderr),
    said("letters", "list", "-o", "json"),
    get("api/letters"),
    said("status"),
    said("trace", "p/in", "1"),
    get("metrics"),
  ]);
  const quoting = [once, letters, dashboard, router.process.lines.join("\n")];
  for (const text of quoting) assertStringIncludes(text, "${env:HOOK}");
  const lines = [applied, ...quoting, ...others].join("\n").split("\n");
  const forms = [...secrets, ...secrets.map(encodeURIComponent)];
  assertEquals(
    lines.filter((line) => forms.some((form) => shows(line, form))),
    [],
  );
});

Deno.test("a secret stays out of the fields of a warning of a connector", async () => {
  const secret = "drop-7f3k9q2x";
  await using router = await HostedRouter.start({ env: { DROP: secret } });
  const folder = `${router.folder}/${secret}`;
  Deno.mkdirSync(folder);
  Deno.writeTextFileSync(`${folder}/a.jsonl`, "1\n");
  Deno.writeTextFileSync(`${folder}/b.jsonl`, "%PDF-1.7\n");
  await router.apply(JSON.stringify({
    id: "p",
    enabled: true,
    stages: [
      { id: "in", connector: { file: { path: "${env:DROP}/*.jsonl" } } },
      { id: "out", connector: "log" },
    ],
    edges: ["in -> out"],
  }));
  const warning = await router.process.line("b.jsonl");
  assertStringIncludes(warning, "${env:DROP}");
  assertEquals(shows(warning, secret), false);
});
