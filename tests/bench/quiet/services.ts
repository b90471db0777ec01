// deno-lint-ignore-file no-console -- its log is the console
/** The process of `bench quiet` that serves sources, a transform, a lookup and sinks with the kit. */
import {
  type ConnectorOptions,
  serveLookup,
  serveSink,
  serveSource,
  serveTransform,
} from "@conveyor/grpc/connector";
import { pause } from "../../../lib/base/pause.ts";
import {
  connectAs,
  recordEveryMs,
  type Site,
  store,
  type Tick,
  tlsFile,
} from "./site.ts";

const site: Site = JSON.parse(Deno.args[0]!);

function registered(name: string): ConnectorOptions {
  return {
    address: "localhost:0",
    tls: {
      cert: Deno.readTextFileSync(tlsFile("server.pem")),
      key: Deno.readTextFileSync(tlsFile("server.key")),
    },
    register: {
      router: site.routers,
      useTls: true,
      service: { serviceId: name, name },
      connect: connectAs("service"),
    },
  };
}

async function serveTicks(
  pipeline: string,
  options: ConnectorOptions,
): Promise<void> {
  await serveSource(async function* ({ sourceId, positions }) {
    for (let n = positions.get(0) ?? 1n;; n++) {
      await pause(recordEveryMs);
      const json = { pipeline, n: Number(n) };
      yield { id: { sourceId, sequenceNumber: n }, json };
    }
  }, options);
}

await serveTicks("pull", registered("pull"));
await serveTicks("pod-pull", { address: `127.0.0.1:${site.podSourcePort}` });
await serveSource({
  async *read({ cursor = "0" }) {
    for (let n = Number(cursor) + 1;; n++) {
      await pause(recordEveryMs);
      yield { json: { pipeline: "cursor", n }, cursor: `${n}` };
    }
  },
}, registered("cursor"));
await serveTransform((record) => record, registered("pass"));
await serveLookup(() => ({ name: "Ann" }), registered("names"));
await serveSink<Tick>(({ json }) => store(site, json), registered("store"));
await serveSink<Tick>(({ json }) => store(site, json), {
  address: `127.0.0.1:${site.podSinkPort}`,
});
console.error("Services ready");
