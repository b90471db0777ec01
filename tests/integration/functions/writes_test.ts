/** Goal: a function tells its stage of each write with an unknown outcome, and of no other request. Method: a real sandbox. */
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { text as textOf } from "node:stream/consumers";
import { assertEquals, assertStringIncludes } from "@std/assert";
import { LoopbackApi } from "../../fixtures/mocks/loopback_api.ts";
import {
  hosted,
  noLimits,
  processBatch,
} from "../../fixtures/drivers/function_calls.ts";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";
import { freePorts } from "../../fixtures/process/free_ports.ts";

/** Each payload is code. The function catches all of its errors. */
const code = (api: string) => `
  import http from "node:http";
  import net from "node:net";
  const send = (method, path, more) => fetch("http://${api}" + path, { method, ...more });
  const byNode = (method, path) => new Promise((done, fail) =>
    http.request("http://${api}" + path, { method }, (answer) => done(answer.resume())).on("error", fail).end());
  const dial = (port) => new Promise((go) => net.connect(port, "127.0.0.1", go));
  const after = (ms) => new Promise((go) => setTimeout(go, ms));
  export default async (r) => { try { await eval(r.text); } catch {} return r; };`;

Deno.test("a function reports the writes that a server can still apply", async () => {
  let hasCut = false;
  const repeats: string[] = [];
  const server = createServer((request, response) => {
    const [, status, text] = request.url!.split("/");
    if (status === "keep") response.end();
    else if (status === "cut") request.socket.destroy();
    else if (status === "once" && !hasCut) {
      hasCut = true;
      request.socket.destroy();
    } else if (status === "once") {
      void textOf(request).then((body) => {
        repeats.push(`${request.headers["content-type"]} ${body}`);
        response.end();
      });
    } else if (status !== "silent") {
      if (text === "linkerd") response.setHeader("l5d-proxy-error", "no route");
      response.writeHead(Number(status), { connection: "close" }).end(text);
    }
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = server.address() as AddressInfo;
  const api = `127.0.0.1:${port}`, closed = `127.0.0.1:${freePorts(1)[0]}`;
  const network = { hosts: [api, closed], concurrency: 1, rate: 0 };
  const check = async (situations: readonly [string, string][]) => {
    await using it = hosted(code(api), { network });
    for (const [text, expected] of situations) {
      const payload = new TextEncoder().encode(text);
      const request = processBatch.request.encode({
        inputBatch: { records: [{ id: { sourceId: "a" }, payload }] },
      });
      let lost = "";
      await it.call(request, {
        ...noLimits,
        lostAnswer: (cause = "lost") => lost = ` ${cause}`,
      });
      assertEquals(it.effect + lost, expected, text);
    }
  };
  const soon = "{ signal: AbortSignal.timeout(50) }";
  try {
    await check([
      ['send("GET", "/502")', "reads"],
      ['send("HEAD", "/cut")', "reads"],
      [`send("GET", "/silent", ${soon})`, "reads"],
      ['byNode("GET", "/502")', "reads"],
      ['send("PUT", "/502").catch(() => send("PUT", "/200"))', "replaces lost"],
      ['send("GET", "/502")', "replaces"],
      ['send("PATCH", "/504")', "replaces lost"],
      ['send("DELETE", "/cut")', "replaces lost"],
      ['send("PUT", "/503/upstream_reset")', "replaces lost"],
      ['send("PUT", "/503/maintenance")', "replaces lost"],
      ['send("PUT", "/404/linkerd")', "replaces lost"],
      ['byNode("PUT", "/503")', "replaces lost"],
      ['send("PUT", "/500")', "replaces"],
      [
        'send("PUT", "/keep", { body: "a" }).then(() => send("PUT", "/once", { body: "b" }))',
        "replaces lost",
      ],
      [`fetch("http://${closed}", { method: "PUT" })`, "replaces"],
      [`send("PUT", "/silent", ${soon})`, "replaces lost"],
      ['Promise.race([send("PUT", "/silent"), after(50)])', "replaces lost"],
      ['byNode("PUT", "/200")', "replaces"],
      ['byNode("PUT", "/502")', "replaces lost"],
      ['byNode("PUT", "/cut")', "replaces lost"],
      [
        `new Promise((go) => http.request("http://${closed}", { method: "PUT" }).on("error", go).end())`,
        "replaces",
      ],
      ["Deno.stdout.close()", "replaces lost"],
    ]);
    await check([
      ['send("POST", "/502")', "writes gateway"],
      ['send("POST", "/503")', "writes gateway"],
      ['byNode("POST", "/503")', "writes gateway"],
      ['send("POST", "/200")', "writes"],
      ['send("PUT", "/503")', "replaces gateway"],
      ['send("PUT", "/cut").catch(() => send("PUT", "/503"))', "replaces lost"],
    ]);
    assertEquals(repeats, ["text/plain;charset=UTF-8 b"]);
    for (
      const post of [
        'send("POST", "/once", { body: "c" })',
        `fetch(new Request("http://${api}/once", { method: "POST", body: "c" }))`,
      ]
    ) {
      hasCut = false;
      await check([['send("GET", "/keep")', "reads"], [post, "writes lost"]]);
    }
    assertEquals(repeats.length, 1);
    await check([[`dial(${port})`, "writes"]]);
    await check([[`Deno.connect({ port: ${port} })`, "writes"]]);
  } finally {
    server.close().closeAllConnections();
    await once(server, "close");
  }
});

Deno.test("with replaces_by, a sink and a function report a POST that is repeated after a cut", async () => {
  let requests = 0;
  const server = createServer(async (request, response) => {
    await textOf(request);
    if (++requests % 3 === 2) request.socket.destroy();
    else response.end();
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const api = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const code =
    `export default async (r) => (await fetch("http://${api}", { method: "POST", body: r.text }), r)`;
  const one = { replaces_by: "source_id", batch: { max_records: 1 } };
  try {
    for (
      const stages of [
        { send: { connector: { http: { url: `http://${api}` } }, ...one } },
        {
          send: { function: { hosts: [api], code }, ...one },
          out: { connector: { file: { path: "out.jsonl" } } },
        },
      ]
    ) {
      using folder = new OnceFolder().pipeline({
        in: { connector: { generate: { count: 2 } } },
        ...stages,
      });
      const said = JSON.stringify((await folder.once()).warnings);
      assertStringIncludes(said, "Write got no answer");
    }
    assertEquals(requests, 6);
  } finally {
    server.close().closeAllConnections();
    await once(server, "close");
  }
});

Deno.test("a sink and a function wait while Linkerd answers for their server", async () => {
  const stored: string[] = [];
  let statuses: number[] = [];
  await using api = new LoopbackApi(async (_, request) => {
    const text = await request.text(), status = statuses.shift();
    if (status === undefined) stored.push(text);
    const headers = status ? { "l5d-proxy-error": "no route" } : {};
    return new Response(null, { status: status ?? 200, headers });
  });
  const code =
    `export default async (r) => (await fetch("${api.url}", { method: "POST", body: r.text }), r)`;
  const rules = {
    on_error: "dead_letter",
    retry: { max_attempts: 1, initial_backoff: "1ms", max_backoff: "5ms" },
  };
  for (
    const stages of [
      { send: { connector: { http: { url: api.url } }, ...rules } },
      {
        send: { function: { hosts: [api.host], code }, ...rules },
        out: { connector: { file: { path: "out.jsonl" } } },
      },
    ]
  ) {
    statuses = [404, 400, 500];
    using folder = new OnceFolder().pipeline({
      in: { connector: { generate: { count: 2, template: "{{n}}" } } },
      ...stages,
    });
    await folder.once();
    assertEquals(stored.splice(0), ["1", "2"]);
  }
});
