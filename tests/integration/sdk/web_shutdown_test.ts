/**
 * Goal: the manual's web server with a service inside answers its open requests after SIGTERM. Method: an earlier
 * stage holds their records until the web server has begun to stop.
 */
import { assertEquals } from "@std/assert";
import { serveSink, serveTransform } from "@conveyor/grpc/connector";
import { checkout } from "../../../lib/pack/package_files.ts";
import { blockUnder } from "../../fixtures/manual/manual_blocks.ts";
import { freePorts } from "../../fixtures/process/free_ports.ts";
import { Shell } from "../../fixtures/process/shell.ts";
import { EmbeddedRouter } from "../../fixtures/routers/embedded_router.ts";
import { until } from "../../fixtures/time/until.ts";

const page = "docs/tasks/library.md";
const taxes = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10];

async function order(port: number, total: number): Promise<number> {
  const body = JSON.stringify({ total });
  const response = await fetch(`http://127.0.0.1:${port}`, {
    method: "POST",
    body,
  });
  await response.text();
  return response.status;
}

async function isClosed(port: number): Promise<boolean> {
  try {
    (await Deno.connect({ hostname: "127.0.0.1", port })).close();
    return false;
  } catch {
    return true;
  }
}

Deno.test("a service inside a web server fails no open request at SIGTERM", async () => {
  const [webPort, taxPort] = freePorts(2);
  const released = Promise.withResolvers<void>();
  const stored = new Set<number>();
  const at = { address: "127.0.0.1:0", signals: false };
  await using hold = await serveTransform(
    (record) => released.promise.then(() => record),
    at,
  );
  await using store = await serveSink(({ json }) => stored.add(json.tax), at);
  await using router = await EmbeddedRouter.start();
  const { folder, url } = router;
  Deno.writeTextFileSync(
    `${folder}/tax.ts`,
    await blockUnder(page, "Serve", "ts"),
  );
  Deno.writeTextFileSync(
    `${folder}/web.ts`,
    (await blockUnder(page, "Shut down", "ts ignore"))
      .replace("http://127.0.0.1:50051", url)
      .replace(":50061", `:${taxPort}`)
      .replace("port: 3000", `port: ${webPort}`),
  );
  await using web = await new Shell(folder).start(
    `deno run --config ${checkout}/deno.json --allow-env --allow-net=127.0.0.1 web.ts`,
    "Listening on",
  );
  await router.apply(`id: orders
enabled: true
stages:
  - { id: in, source: orders }
  - { id: hold, transform: { url: "${hold.url}" } }
  - { id: tax, transform: { url: "http://127.0.0.1:${taxPort}" } }
  - { id: store, sink: { url: "${store.url}" } }
edges: [in -> hold -> tax -> store]`);

  const statuses = Promise.all(taxes.map((tax) => order(webPort!, 5 * tax)));
  await until(async () => {
    const held = await router.stage("orders", "hold");
    return held?.recordsBuffered === BigInt(taxes.length);
  });
  const ended = web.end("SIGTERM");
  await until(() => isClosed(webPort!));
  released.resolve();

  assertEquals(await statuses, taxes.map(() => 200), web.output());
  assertEquals(stored, new Set(taxes));
  assertEquals((await ended).code, 0);
});
