import { assertEquals, assertRejects, assertThrows } from "@std/assert";
import { Configuration } from "../../../../lib/cli/settings/configuration.ts";
import { readEnvironment } from "../../../../lib/cli/settings/resolve_config.ts";
import {
  sidecarNeeds,
  sidecarSettings,
  toSidecarOptions,
} from "../../../../lib/cli/settings/sidecar_settings.ts";
import { variableOf } from "../../../../lib/cli/settings/setting.ts";
import { Code, ConveyorError } from "../../../../lib/base/errors.ts";
import {
  resolveSidecarOptions,
  type SidecarOptions,
} from "../../../../lib/sidecar/sidecar_options.ts";
import { withSeed } from "../../../fixtures/seeded_random.ts";

/** The options for these environment variables. */
function configOf(variables: Record<string, string>): Configuration {
  const environment = readEnvironment(
    sidecarSettings,
    (name) => variables[name],
  );
  return new Configuration(sidecarSettings, [environment]);
}

function optionsOf(
  variables: Record<string, string>,
): Promise<SidecarOptions> {
  return toSidecarOptions(
    configOf(variables),
    (key) => Promise.reject(new Error(`nobody has set ${key}`)),
    () => "10.0.0.9",
  );
}

const waivers = { CONVEYOR_TOKENS: "disabled", CONVEYOR_TLS: "disabled" };

Deno.test("toSidecarOptions() reads the variables that pods set", async () => {
  const options = await optionsOf({
    SIDECAR_ID: "pod-7",
    POD_NAME: "orders-0",
    NAMESPACE: "shop",
    CLUSTER_ENDPOINT: "http://10.0.0.1:50051,10.0.0.2:50051",
    GRPC_PORT: "9095",
    ...waivers,
    HEARTBEAT_INTERVAL_SECS: "2",
    LOCAL_SERVICES: "shop=source,enrich=transform@localhost:50061",
  });
  const { services, ...resolved } = resolveSidecarOptions(options);
  assertEquals(
    [resolved.sidecarId, resolved.podName, resolved.namespace],
    ["pod-7", "orders-0", "shop"],
  );
  assertEquals(resolved.routers, [
    "http://10.0.0.1:50051",
    "http://10.0.0.2:50051",
  ]);
  assertEquals(resolved.grpcAddr, "0.0.0.0:9095");
  assertEquals(resolved.advertiseHost, "10.0.0.9");
  assertEquals(resolved.heartbeatIntervalMs, 2_000);
  assertEquals(
    services.map(({ serviceName, localEndpoint }) => [
      serviceName,
      localEndpoint,
    ]),
    [["shop", "push"], ["enrich", "http://localhost:50061"]],
  );
});

Deno.test("toSidecarOptions() uses the name of the pod and port 9091 by default", async () => {
  const { sidecarId, grpcAddr } = await optionsOf({ POD_NAME: "orders-0" });
  assertEquals([sidecarId, grpcAddr], ["orders-0", "127.0.0.1:9091"]);
});

Deno.test("toSidecarOptions() names a missing or invalid variable", async () => {
  const wrong: [Record<string, string>, string][] = [
    [{}, "SIDECAR_ID"],
    [{ SIDECAR_ID: "a", GRPC_PORT: "x" }, "GRPC_PORT"],
    [{ SIDECAR_ID: "a", LOCAL_SERVICES: "enrich" }, "LOCAL_SERVICES"],
    [
      { SIDECAR_ID: "a", LOCAL_SERVICES: "enrich=door@x:1" },
      "services[0].type",
    ],
    [{ SIDECAR_ID: "a", LOCAL_SERVICES: "enrich=sink" }, "services[0].url"],
  ];
  for (const [variables, field] of wrong) {
    const { code, details } = await assertRejects(
      async () => resolveSidecarOptions(await optionsOf(variables)),
      ConveyorError,
    );
    assertEquals([code, details[0]?.field], [Code.InvalidArgument, field]);
  }
});

Deno.test("the defaults in the help of a sidecar are the real ones", async () => {
  const variables = Object.fromEntries(
    sidecarSettings.flatMap((setting) =>
      setting.fallback === undefined
        ? []
        : [[variableOf(setting), String(setting.fallback)]]
    ),
  );
  const pod = { SIDECAR_ID: "a" };
  assertEquals(
    resolveSidecarOptions(await optionsOf({ ...variables, ...pod })),
    resolveSidecarOptions(await optionsOf(pod)),
  );
  const { grpcAddr, heartbeatIntervalMs, drainTimeoutMs, namespace } =
    resolveSidecarOptions({
      sidecarId: "a",
      routers: "http://localhost:1",
    });
  assertEquals(
    { grpcAddr, heartbeatIntervalMs, drainTimeoutMs, namespace },
    {
      grpcAddr: "127.0.0.1:9091",
      heartbeatIntervalMs: 5_000,
      drainTimeoutMs: 10_000,
      namespace: "default",
    },
  );
});

Deno.test("sidecarNeeds() are its address, the routers, its services, and this host if it searches for services", () => {
  assertEquals(
    sidecarNeeds(configOf({
      CLUSTER_ENDPOINT: "10.0.0.1:50051,https://router.local:443",
      LOCAL_SERVICES: "shop=source,enrich=transform@10.1.1.1:1,a=sink@unix:/a",
      DISCOVERY_START_PORT: "50062",
    })),
    {
      net: [
        "0.0.0.0:9091",
        "10.0.0.1:50051",
        "router.local",
        "10.1.1.1:1",
        "unix:/a",
        "127.0.0.1",
      ],
      read: ["/a"],
      write: ["/a"],
    },
  );
});

Deno.test("toSidecarOptions() listens on IPv6 for a pod with such an address", async () => {
  const options = await optionsOf({
    SIDECAR_ID: "a",
    POD_IP: "fd00::7",
    ...waivers,
  });
  assertEquals(options.grpcAddr, "[::]:9091");
});

Deno.test("toSidecarOptions() reads the labels, the group and the version of a service", async () => {
  const { services, serviceLabels } = await optionsOf({
    SIDECAR_ID: "pod-7",
    CONVEYOR_SERVICE_LABELS: "zone=a",
    LOCAL_SERVICES: "store=sink+label:region=eu+group:g+version:2@localhost:1",
  });
  const { labels, groupId, version } = services![0]!;
  assertEquals(
    [serviceLabels, labels, groupId, version],
    [{ zone: "a" }, { region: "eu" }, "g", "2"],
  );
});

Deno.test("sidecars begin at different routers only with CONVEYOR_SHUFFLE", async () => {
  const pod = { SIDECAR_ID: "pod", CLUSTER_ENDPOINT: "a:1,b:1", ...waivers };
  const firstRouters = (options: SidecarOptions) => {
    const first = () => resolveSidecarOptions(options).routers[0];
    return new Set(withSeed(1, () => Array.from({ length: 12 }, first)));
  };
  assertEquals(firstRouters(await optionsOf(pod)), new Set(["http://a:1"]));
  assertEquals(
    firstRouters(await optionsOf({ ...pod, CONVEYOR_SHUFFLE: "true" })),
    new Set(["http://a:1", "http://b:1"]),
  );
});

Deno.test("a sidecar that other machines must reach needs more than its own token", async () => {
  for (
    const variables of [
      { POD_IP: "10.0.0.7" },
      { CLUSTER_ENDPOINT: "10.0.0.1:50051" },
      { CONVEYOR_LISTEN_HOST: "0.0.0.0", POD_IP: "127.0.0.1" },
      { CONVEYOR_HTTP_ADDR: "0.0.0.0:9464" },
    ]
  ) {
    const options = await optionsOf({ SIDECAR_ID: "a", ...variables });
    const settings = { access: { nodeToken: "own" } };
    assertThrows(
      () => resolveSidecarOptions({ ...options, settings }),
      ConveyorError,
      "is beyond loopback, which needs tokens",
    );
  }
});
