import { assertEquals } from "@std/assert";
import { serveTransform } from "@conveyor/grpc/connector";
import { Code, ConveyorError } from "../../../lib/base/errors.ts";
import { ChannelPool } from "../../../lib/core/net/channel_pool.ts";
import { Health } from "../../../lib/core/net/rpc/health.ts";
import { RpcServer } from "../../../lib/core/net/rpc/server.ts";
import { LocalServices } from "../../../lib/sidecar/local_services.ts";
import { ServiceType } from "../../../proto/messages/sidecar.ts";
import { freePorts } from "../../fixtures/process/free_ports.ts";

const rest = { ownPort: () => 0, onChange: () => {} };

Deno.test("LocalServices follows the health that a service reports", async () => {
  const health = new Health();
  await using server = new RpcServer(undefined, () => {});
  health.addTo(server);
  const address = await server.listen("127.0.0.1:0");
  await using pool = new ChannelPool();
  const service = {
    serviceName: "store",
    serviceType: ServiceType.Sink,
    localEndpoint: `http://${address}`,
    exactlyOnce: false,
  };
  const services = new LocalServices({ configured: [service], pool, ...rest });
  const { signal } = new AbortController();
  const seen: boolean[] = [];
  for (const serving of [true, false, true, false, false, false, true]) {
    health.set("", serving);
    await services.look(signal);
    seen.push(services.isHealthy(service));
  }
  assertEquals(seen, [true, false, true, false, false, false, true]);
});

Deno.test("LocalServices reports a service with two instances as healthy while either works", async () => {
  await using pool = new ChannelPool();
  await using broken = new RpcServer(undefined, () => {});
  const health = new Health();
  health.set("", false);
  health.addTo(broken);
  await using working = new RpcServer(undefined, () => {});
  new Health().addTo(working);
  const urls = [
    `http://${await broken.listen("127.0.0.1:0")}`,
    `http://${await working.listen("127.0.0.1:0")}`,
  ];
  const services = new LocalServices({
    configured: urls.map((localEndpoint) => ({
      serviceName: "store",
      serviceType: ServiceType.Sink,
      localEndpoint,
      exactlyOnce: false,
    })),
    pool,
    ...rest,
  });
  const { signal } = new AbortController();
  for (let look = 0; look < 3; look++) await services.look(signal);
  assertEquals(services.list.map((each) => services.isHealthy(each)), [
    false,
    true,
  ]);
  assertEquals(services.stated.map(({ traits }) => traits?.isUnhealthy), [
    true,
    false,
  ]);
  assertEquals(services.health((url) => url === urls[0] ? 1 : 2), [
    { serviceName: "store", healthy: true, activeRequests: 3n },
  ]);
});

Deno.test({
  name: "LocalServices notices if another service uses the port of a known one",
  // grpc-js may still be dialling an address that is gone.
  sanitizeOps: false,
  sanitizeResources: false,
  fn: lookTwice,
});

async function lookTwice(): Promise<void> {
  await using pool = new ChannelPool({ connectTimeoutMs: 500 });
  const [port] = freePorts(1);
  const services = new LocalServices({
    configured: [],
    range: { host: "127.0.0.1", startPort: port!, endPort: port! },
    pool,
    ...rest,
  });
  const { signal } = new AbortController();
  const names = () => services.list.map(({ serviceName }) => serviceName);
  const serve = (id?: string) =>
    serveTransform((record) => record, {
      address: `127.0.0.1:${port}`,
      signals: false,
      ...id === undefined ? {} : { id },
    });
  const first = await serve("first");
  await services.look(signal);
  await services.look(signal);
  assertEquals(names(), ["first"]);
  await first.close();
  await using _second = await serve();
  await services.look(signal);
  assertEquals(names(), [`127.0.0.1:${port}`]);
}

Deno.test("LocalServices keeps a service healthy that is too busy to answer its checks", async () => {
  await using pool = new ChannelPool();
  pool.call = () =>
    Promise.reject(new ConveyorError(Code.DeadlineExceeded, "late"));
  const model = {
    serviceName: "model",
    serviceType: ServiceType.Transform,
    localEndpoint: "http://localhost:1",
  };
  const services = new LocalServices({ configured: [model], pool, ...rest });
  const { signal } = new AbortController();
  for (let look = 0; look < 20; look++) await services.look(signal);
  assertEquals(services.isHealthy(model), true);
});
