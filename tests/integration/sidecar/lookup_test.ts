/** A lookup behind a sidecar, with a key from the payload. */
import { assertEquals } from "@std/assert";
import {
  AdminClient,
  RegistryClient,
  RouterServer,
  Sidecar,
  SourceClient,
} from "@conveyor/grpc";
import { serveLookup, serveSink } from "@conveyor/grpc/connector";
import { ServiceType } from "../../../proto/messages/common.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";

const loopback = { address: "127.0.0.1:0", signals: false };
const airports = new Map([["DEN", "Denver"], ["SFO", "San Francisco"]]);

Deno.test(
  "a sidecar's lookup gets its key from the payload, in the pod and from a router",
  {
    sanitizeOps: false,
    sanitizeResources: false,
  },
  () =>
    inFolder(async (dataDir) => {
      const stored: unknown[] = [];
      await using lookup = await serveLookup(({ metadata }, [field]) => {
        const city = airports.get(metadata[field!]!);
        return city ? { city } : null;
      }, loopback);
      await using sink = await serveSink(
        ({ metadata }) => void stored.push({ ...metadata }),
        loopback,
      );
      const server = {
        grpcAddr: "127.0.0.1:0",
        httpAddr: "",
        settings: { drainTimeoutMs: 1 },
      };
      await using router = new RouterServer({ ...server, dataDir });
      const url = `http://${(await router.start()).grpc}`;
      await using admin = await AdminClient.connect(url);
      for (const id of ["near", "far"]) {
        await admin.apply({
          id,
          enabled: true,
          stages: [
            { id: "in", source: id },
            {
              id: "city",
              lookup_service: "airports",
              lookup: { key_fields: ["json.dest"], cache_ttl: "1h" },
            },
            { id: "out", sink: "store" },
          ],
          edges: ["in -> city -> out"],
        });
      }
      await using sidecar = new Sidecar({
        ...server,
        sidecarId: "pod",
        routers: [url],
        services: [
          { name: "near", type: "source" },
          { name: "airports", type: "lookup", url: lookup.url },
          { name: "store", type: "sink", url: sink.url },
        ],
      });
      const pod = `http://${(await sidecar.start()).grpc}`;
      await using near = await SourceClient.connectToSidecar(pod, "near");
      await using far = await SourceClient.connect(url, "far");
      for (const source of [near, far]) {
        for (const dest of ["DEN", "SFO", "XXX", "DEN"]) {
          await source.push([{ json: { dest } }]);
        }
        assertEquals(stored.splice(0), [
          { city: "Denver" },
          { city: "San Francisco" },
          {},
          { city: "Denver" },
        ]);
      }
      await using registry = await RegistryClient.connect(url);
      const listed = await registry.listServices({ includePods: true });
      const { identity } = listed.find((it) =>
        it.identity?.name === "airports"
      )!;
      assertEquals(identity!.serviceType, ServiceType.Lookup);
    }),
);
