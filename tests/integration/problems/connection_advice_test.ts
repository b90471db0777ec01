/** Goal: the advice for a connector's errors is right. Method: `once` meets a real server, and each step is followed. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { advice } from "../../../lib/base/advice.ts";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";

const pem = (name: string) =>
  Deno.readTextFileSync(
    new URL(`../../fixtures/net/tls/${name}`, import.meta.url),
  );

/** Sends a row to an `http` sink, and returns the report as text. */
async function send(http: object, exitCode: number): Promise<string> {
  using folder = new OnceFolder().write("in.jsonl", '{"id":1}\n').pipeline({
    read: { connector: { file: { path: "in.jsonl" } } },
    post: { connector: { http } },
  });
  const report = await folder.once("--wait 1s", exitCode);
  return JSON.stringify(report).replaceAll('\\"', '"');
}

function serve(
  bodies: string[],
  options: object,
): Deno.HttpServer<Deno.NetAddr> {
  return Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen: () => {}, ...options },
    async (request) => Response.json(bodies.push(await request.text())),
  );
}

Deno.test("the advice starts the server, and then turns TLS off", async () => {
  const bodies: string[] = [];
  const port = freePort();
  const url = `https://127.0.0.1:${port}`;
  assertStringIncludes(await send({ url }, 69), advice.refused.text);
  await using _server = serve(bodies, { port });
  assertStringIncludes(await send({ url }, 69), advice.noTls.text);
  await send({ url: url.replace("https", "http") }, 0);
  assertEquals(bodies.join().match(/"id":1/g)?.length, 1);
});

Deno.test("the advice names the authority, and then the server", async () => {
  const bodies: string[] = [];
  await using server = serve(bodies, {
    cert: pem("server.pem"),
    key: pem("server.key"),
  });
  const url = `https://127.0.0.1:${server.addr.port}`;
  const tls = { ca: pem("ca.pem") };
  assertStringIncludes(await send({ url }, 69), advice.unknownAuthority.text);
  assertStringIncludes(await send({ url, tls }, 69), advice.otherName.text);
  await send({ url: url.replace("127.0.0.1", "localhost"), tls }, 0);
  assertEquals(bodies.join().match(/"id":1/g)?.length, 1);
});
