/** Requests behind a company's proxy, which is down or cannot reach the server. */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { checkout } from "../../../lib/pack/package_files.ts";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";
import {
  runServer,
  ServerProcess,
} from "../../fixtures/process/server_process.ts";
import { onLoopback } from "../../fixtures/routers/hosted_router.ts";

function serve(handler: Deno.ServeHandler): Deno.HttpServer<Deno.NetAddr> {
  return Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, handler);
}

const file = (path: string) => ({ connector: { file: { path } } });

const pipelines: Record<string, (url: URL) => Record<string, object>> = {
  "a sink": ({ href }) => ({
    in: file("in.jsonl"),
    out: { connector: { http: { url: href } } },
  }),
  "a download": ({ href }) => ({ in: file(href), out: file("out.jsonl") }),
  "a function": ({ href, host }) => ({
    in: file("in.jsonl"),
    ask: {
      function: {
        hosts: [host],
        code:
          `export default async () => ({ json: await (await fetch("${href}")).json() });`,
      },
    },
    out: file("out.jsonl"),
  }),
};

for (const [name, stagesFor] of Object.entries(pipelines)) {
  Deno.test(`${name} names a failing proxy without its password, and NO_PROXY bypasses it`, async () => {
    const posted: string[] = [];
    await using server = serve(async (request) => {
      if (request.method === "POST") posted.push(await request.text());
      return new Response('{"id":1}\n');
    });
    await using proxy = serve(() => new Response("no way", { status: 502 }));
    const url = new URL(`http://127.0.0.1:${server.addr.port}/a.jsonl`);
    using folder = new OnceFolder();
    folder.write("in.jsonl", '{"id":1}\n').pipeline(stagesFor(url));
    const behind = (port: number, NO_PROXY = "") => ({
      script: "clients/ctl/conveyor.ts",
      deno: onLoopback,
      cwd: folder.path,
      env: {
        TMPDIR: folder.path,
        HTTP_PROXY: `http://ann:sesame@127.0.0.1:${port}`,
        NO_PROXY,
      },
    });
    const args = ["once", "p.yaml"];
    for (const port of [freePort(), proxy.addr.port]) {
      await using run = new ServerProcess(args, behind(port));
      assertStringIncludes(
        await run.line("NO_PROXY"),
        `through the proxy 127.0.0.1:${port} of HTTP_PROXY (to bypass it, add 127.0.0.1 to NO_PROXY)`,
      );
      assert(!run.lines.join().includes("sesame"));
    }
    const ended = await runServer(args, behind(proxy.addr.port, "127.0.0.1"));
    assertEquals(ended.code, 0, ended.stderr);
    const arrived = name === "a sink" ? posted : folder.lines("out.jsonl");
    assertEquals(arrived.flatMap((text) => JSON.parse(text)), [{ id: 1 }]);
  });
}

Deno.test("with the permissions of -P, an error names the proxy that Deno uses", async () => {
  await using server = serve(() => new Response("direct"));
  await using proxy = serve(() => new Response("proxied"));
  const up = `127.0.0.1:${proxy.addr.port}`;
  const down = `127.0.0.1:${freePort()}`;
  const lists = ["*", "x, .localhost", "LOCALHOST", "127.0.0.0/8", "host"];
  const settings: Record<string, string>[] = [
    { all_proxy: up, HTTP_PROXY: down },
    { HTTP_PROXY: up, http_proxy: down },
    { HTTP_PROXY: "", http_proxy: up },
    { HTTPS_PROXY: up },
    { HTTP_PROXY: up, NO_PROXY: "", no_proxy: "localhost" },
    ...lists.map((no_proxy) => ({ HTTP_PROXY: up, no_proxy })),
  ];
  using folder = new OnceFolder();
  folder.write(
    "ask.js",
    `import { throughOwnProxy } from "${
      import.meta.resolve("../../../lib/base/own_proxy.ts")
    }";
    for (const url of Deno.args) {
      console.log(await (await fetch(url)).text() + throughOwnProxy(url));
    }`,
  );
  const urls = ["localhost", "127.0.0.1"]
    .map((host) => `http://${host}:${server.addr.port}`);
  const program = { package: `${folder.path}/`, script: "ask.js" };
  for (const env of settings) {
    const { stdout, stderr } = await runServer(urls, {
      ...program,
      deno: ["--config=deno.json", "-P"],
      cwd: checkout,
      env,
    });
    const agreeing = new RegExp(
      `^(direct$|proxied through the proxy ${up} )`,
      "gm",
    );
    assertEquals(
      stdout.match(agreeing)?.length,
      2,
      JSON.stringify(env) + stdout + stderr,
    );
  }
});
