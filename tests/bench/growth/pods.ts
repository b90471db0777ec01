/** Services and sidecars that only talk to the router, each on its own connection. A thousand fit into one process. */
import { assert } from "@std/assert";
import { CoordinatorClient, RegistryClient, ServiceType } from "@conveyor/grpc";
import {
  type HeartbeatResponse,
  ServiceType as Role,
} from "../../../proto/messages/sidecar.ts";
import { sidecarDataService } from "../../../proto/services.ts";
import { PlainServer } from "../../fixtures/services/plain_services.ts";
import type { Site } from "./site.ts";

/** No lease ends during a job, so the job decides when heartbeats are sent. */
const heartbeatInterval = { seconds: 3_600n, nanos: 0 };

export interface Pod {
  leave(): Promise<void>;
}

export interface SinkPod extends Pod {
  readonly server: PlainServer;
}

export interface SidecarPod extends Pod {
  /** The ids of its assigned pipelines. */
  readonly pipelines: () => readonly string[];
  beat(): Promise<void>;
}

export async function startSink(site: Site, name: string): Promise<SinkPod> {
  const server = site.use(await new PlainServer().stores().listen());
  const client = site.use(await RegistryClient.connect(site.router.url));
  const serviceId = `sink-${server.port}`;
  const { registrationId } = await client.register({
    identity: { serviceId, name, serviceType: ServiceType.Sink },
    endpoint: { host: "127.0.0.1", port: server.port },
    heartbeatInterval,
  });
  return {
    server,
    async leave() {
      await client.deregister(serviceId, registrationId, { graceful: true });
      await client.close();
    },
  };
}

/** As a real sidecar, it answers each change of its assignments with a heartbeat. */
export async function startSidecar(
  site: Site,
  serviceName: string,
  serviceType: Role,
): Promise<SidecarPod> {
  const server = site.use(new PlainServer().shouts().stores());
  await server.add(sidecarDataService, {
    getActivity: () => ({}),
    getHeldPartitions: () => ({}),
  }).listen();
  const client = site.use(await CoordinatorClient.connect(site.router.url));
  const sidecarId = `pod-${server.port}`;
  const localEndpoint = serviceType === Role.Source ? "push" : server.url;
  const registered = await client.register({
    sidecarId,
    podName: sidecarId,
    sidecarEndpoint: server.url,
    localServices: [{ serviceName, serviceType, localEndpoint, traits: {} }],
    directory: {},
    heartbeatInterval,
  });
  const { registrationId } = registered;
  let known: Pick<HeartbeatResponse, "versions" | "directory"> = registered;
  const beat = async (): Promise<void> => {
    const answer = await client.heartbeat({
      sidecarId,
      registrationId,
      known: { versions: known.versions },
      directory: { version: known.directory?.version },
      serviceHealth: [{ serviceName, healthy: true }],
    });
    assert(answer.acknowledged, `${sidecarId} has lost its lease`);
    known = answer;
  };
  const watch = site.use(
    watchWith(
      beat,
      (signal) =>
        client.watchAssignments(sidecarId, { registrationId, signal }),
    ),
  );
  return {
    pipelines: () => Object.keys(known.versions),
    beat,
    async leave() {
      await watch[Symbol.asyncDispose]();
      await client.deregister(sidecarId, registrationId, true);
      await client.deregister(sidecarId, registrationId);
      await client.close();
    },
  };
}

/** Calls `beat` after the events of a stream. Events that arrive during one call share the next. */
function watchWith(
  beat: () => Promise<void>,
  open: (signal: AbortSignal) => AsyncIterable<unknown>,
): AsyncDisposable {
  const stop = new AbortController();
  let beating = Promise.resolve();
  let isDue = false;
  const watching = (async () => {
    for await (const _ of open(stop.signal)) {
      if (isDue) continue;
      isDue = true;
      beating = beating.then(() => {
        isDue = false;
        return beat();
      });
    }
  })().catch((error) => {
    if (!stop.signal.aborted) throw error;
  });
  return {
    async [Symbol.asyncDispose]() {
      stop.abort();
      await watching;
      await beating;
    },
  };
}
