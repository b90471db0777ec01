/** What the chart renders, and what it refuses. `kubernetes/` runs it. */
import { assert, assertEquals, assertThrows } from "@std/assert";
import { parse, parseAllDocuments } from "yaml";
import { Configuration } from "../../lib/cli/settings/configuration.ts";
import { readEnvironment } from "../../lib/cli/settings/resolve_config.ts";
import { serverSettings } from "../../lib/cli/settings/server_settings.ts";
import {
  parseTokensFile,
  tokenKey,
} from "../../lib/core/net/access/tokens_file.ts";
import { helmMissing } from "../fixtures/servers/helm.ts";
import { testOrSkip } from "../fixtures/process/test_or_skip.ts";
import { helm, manifestPath, renderManifest } from "./manifest.ts";

function test(name: string, fn: () => void): void {
  testOrSkip(helmMissing, name, () => Promise.try(fn));
}

/** The objects of the release "shop" by "KIND/NAME", and the settings of its first router. */
function render(values: object = {}, name = "shop-conveyor") {
  const text = helm(["template", "-n", "data", "shop"], values);
  // Kubernetes reads YAML 1.1, in which 0440 is octal.
  const objects = Object.fromEntries(
    parseAllDocuments(text, { version: "1.1" })
      .map((each) => each.toJS())
      .map((each) => [`${each.kind}/${each.metadata.name}`, each]),
  );
  const set = objects[`StatefulSet/${name}`].spec;
  const env = new Map<string, string | undefined>();
  for (const { name, value } of set.template.spec.containers[0].env) {
    assert(!env.has(name), name);
    env.set(name, value?.replace("$(POD_NAME)", "shop-conveyor-1"));
  }
  const settings = new Configuration(serverSettings, [
    readEnvironment(serverSettings, (name) => env.get(name)),
  ]);
  return { objects, set, settings };
}

const files = { "pipeline.yaml": "id: a\n", "a.ts": "'${env:A}' <&> {{n}}\n" };
const everything = {
  founders: 5,
  autoscaler: { enabled: true },
  pipelines: files,
  ports: { hooks: 8080 },
  secrets: { env: { PG_URL: { name: "db", key: "url" } }, files: ["db"] },
  grants: { hosts: ["db:5432"], env: ["SHOP_*"], dirs: ["/out"] },
  tls: { secret: "certificate" },
  once: { load: { schedule: "0 3 * * *", files } },
  podMonitor: { enabled: true, labels: { release: "prometheus" } },
  env: { CONVEYOR_LOG_FORMAT: "text", CONVEYOR_METRICS_TOKEN: "required" },
  tolerations: [{ operator: "Exists" }],
};

test("kubernetes.yaml is current; if not, run: deno task manifest", () => {
  assertEquals(Deno.readTextFileSync(manifestPath), renderManifest());
});

test("The chart passes Helm's lint, also with the values of the manual", () => {
  const manual = Deno.readTextFileSync("docs/tasks/deploy.md");
  const example = parse(/^# shop\.yaml[^`]+/m.exec(manual)![0]);
  for (const values of [example, everything, { tokens: { sidecar: true } }]) {
    helm(["lint", "--strict"], values);
  }
});

test("By default the routers need tokens, and the chart draws one for each role", () => {
  const { objects, settings } = render();
  assertEquals(settings.text("access.tokens"), "required");
  const { tokens, ...drawn } = objects["Secret/shop-conveyor-tokens"].data;
  const callers = parseTokensFile("tokens", atob(tokens));
  assertEquals(callers.size, 5);
  for (const [role, token] of Object.entries<string>(drawn)) {
    assertEquals(callers.get(tokenKey(atob(token)))?.role, role);
  }
});

test("With a Secret of the user, each rendering is the same", () => {
  for (
    const values of [
      { ...everything, tokens: { secret: "mine" } },
      { tokens: { secret: "mine" }, tls: { mode: "disabled" } },
      { access: { secret: "mine" } },
    ]
  ) {
    assertEquals(render(values).objects, render(values).objects);
  }
});

test("The values reach the routers, with the grants that they imply", () => {
  const { objects, set, settings } = render(everything);
  assertEquals(
    ["env", "dirs", "hosts"].map((kind) => settings.list(`connectors.${kind}`)),
    [
      ["SHOP_*", "PG_URL"],
      ["/out", "/secrets"],
      ["db:5432", "0.0.0.0:8080", "[::]:8080"],
    ],
  );
  const founders = settings.list("cluster.founders");
  assertEquals(founders.length, 5);
  assertEquals(founders[0], "shop-conveyor-1.shop-conveyor.data.svc:50052");
  assertEquals(settings.text("cluster.advertise_addr"), founders[0]);
  assertEquals(settings.text("log.format"), "text");
  assertEquals(objects["ConfigMap/shop-conveyor-pipelines"].data, files);

  assertEquals(set.replicas, undefined, "the autoscaler owns the number");
  const scaler = objects["HorizontalPodAutoscaler/shop-conveyor"];
  assertEquals(scaler.spec.minReplicas, 5);
  const job = objects["CronJob/shop-conveyor-once-load"].spec.jobTemplate;
  assert(job.spec.template.metadata.labels.app !== "shop-conveyor");

  const dockerfile = Deno.readTextFileSync("docs/deploy/Dockerfile");
  assertEquals(
    set.template.spec.containers[0].args,
    JSON.parse(/^CMD (.+)$/m.exec(dockerfile)![1]!.replace("/tmp", "$&,/out")),
  );
});

test("podTemplate changes only the fields that it names", () => {
  const expected = render(everything).set.template;
  const [router] = expected.spec.containers;
  const proxy = { name: "proxy", image: "proxy" };
  const mount = { name: "tmp", mountPath: "/var/tmp" };
  const variable = { name: "A", value: "1" };
  const podTemplate = {
    metadata: { labels: { team: "data" } },
    spec: {
      securityContext: { runAsUser: 1_000_680_000, fsGroup: null },
      tolerations: [],
      containers: [proxy, {
        name: "router",
        env: [variable],
        volumeMounts: [mount],
        livenessProbe: null,
        securityContext: { readOnlyRootFilesystem: false },
      }],
    },
  };
  expected.metadata.labels.team = "data";
  expected.spec.securityContext.runAsUser = 1_000_680_000;
  delete expected.spec.securityContext.fsGroup;
  expected.spec.tolerations = [];
  expected.spec.containers.push(proxy);
  router.env.push(variable);
  router.volumeMounts.push(mount);
  delete router.livenessProbe;
  router.securityContext.readOnlyRootFilesystem = false;
  const load = {
    ...everything.once.load,
    podTemplate: { spec: { priorityClassName: "low" } },
  };
  const { set, objects } = render({
    ...everything,
    podTemplate,
    once: { load },
  });
  assertEquals(set.template, expected);
  const job = objects["CronJob/shop-conveyor-once-load"].spec.jobTemplate;
  const { priorityClassName, containers } = job.spec.template.spec;
  assertEquals([priorityClassName, containers.length], ["low", 1]);
});

test("The chart takes another name, no replicas, and the users of OpenShift", () => {
  const values = { fullnameOverride: "bus", replicas: 0, openshift: true };
  const { objects, set } = render({ ...everything, ...values }, "bus");
  assertEquals(JSON.stringify(objects).match(/shop-conveyor|1993/), null);
  assertEquals([set.replicas, render(values, "bus").set.replicas], [0, 0]);
});

test("The routers disable removed pipelines, also the last one, unless the values say no", () => {
  const isOn = (values: object) =>
    render(values).settings.isOn("pipelines.disable_removed");
  assert(isOn({}));
  assert(!isOn({ env: { CONVEYOR_DISABLE_REMOVED: "false" } }));
});

test("A wrong value is refused with its name", () => {
  const cases: [values: object, words: string][] = [
    [{ replica: 5 }, "'replica' not allowed"],
    [{ founders: 2 }, "'/founders': value must be one of 1, 3, 5"],
    [{ replicas: 2 }, "replicas must be at least founders (3), found 2"],
    [{ autoscaler: { minReplicas: 1 } }, "minReplicas must be at least"],
    [{ founders: 5, autoscaler: { enabled: true, maxReplicas: 4 } }, "maxRep"],
    [{ replicas: 4, autoscaler: { enabled: true } }, "with the autoscaler"],
    [{ resources: null, autoscaler: { enabled: true } }, "requests.cpu"],
    [{ ports: { hooks: 9464 } }, "ports.hooks must have"],
    [{ pipelines: { "lib/a.ts": "" } }, "lib/a.ts"],
    [{ pipelines: files, pipelinesConfigMap: "mine" }, "cannot both be set"],
    [{ grants: { hosts: ["postgres://db"] } }, "/grants/hosts/0"],
    [{ tokens: { mode: "disabled", secret: "mine" } }, "tokens.secret"],
    [{ tokens: { mode: "disabled", sidecar: true } }, "tokens.sidecar cannot"],
    [{ tokens: { secret: "mine", sidecar: true } }, "your own tokens file"],
    [{ tokens: { sidecar: "yes" } }, "/tokens/sidecar"],
    [{ fullnameOverride: "a.b" }, "/fullnameOverride"],
    [{ podTemplate: { hostname: "a" } }, "'hostname' not allowed"],
    [{ podTemplate: { metadata: { labels: { app: "a" } } } }, "app must stay"],
    [{ podTemplate: { spec: { containers: [{}] } } }, 'must have "name"'],
    [{ access: { secret: "a" }, tls: { secret: "b" } }, "access.secret cannot"],
    [{ tls: { mode: "disabled", secret: "b" } }, "tls.secret cannot"],
    [{ tokens: null }, "tokens"],
    [{ once: { a: { schedule: "@daily", files: {} } } }, "pipeline.yaml"],
  ];
  for (const [values, words] of cases) {
    assertThrows(() => render(values), Error, words);
  }
  assertThrows(() => helm(["template", "a.b"]), Error, "The release name");
});

test("Both monitors scrape the example sidecars, in another job than the routers", () => {
  const example = (name: string) =>
    parse(Deno.readTextFileSync(`docs/deploy/sidecar-${name}.yaml`));
  const { objects } = render({ podMonitor: { enabled: true } });
  const { spec } = objects["PodMonitor/shop-conveyor-sidecars"];
  const [{ port, relabelings, authorization, tlsConfig }] =
    spec.podMetricsEndpoints;
  assertEquals(authorization.credentials, {
    name: "shop-conveyor-tokens",
    key: "viewer",
  });
  authorization.credentials = { name: "conveyor-viewer", key: "token" };
  assertEquals(tlsConfig.ca.secret, {
    name: "shop-conveyor-certificates",
    key: "ca.crt",
  });
  tlsConfig.ca.secret = { name: "conveyor-viewer", key: "ca.pem" };
  assertEquals(spec, example("monitor").spec);
  assertEquals(relabelings[0].replacement, "conveyor-sidecars");
  for (const kind of ["deployment", "job"]) {
    const [{ ports }] = example(kind).spec.template.spec.initContainers;
    assert(ports.some(({ name }: { name: string }) => name === port));
  }
});

test("The routers' monitor has their scheme, and expects a name of their certificate", () => {
  const scraped = (values: object) => {
    const { objects } = render({ ...values, podMonitor: { enabled: true } });
    const [{ scheme, tlsConfig }] =
      objects["PodMonitor/shop-conveyor"].spec.podMetricsEndpoints;
    return [scheme, tlsConfig?.serverName, tlsConfig?.ca?.secret.key].join(" ")
      .trim();
  };
  assertEquals(scraped({}), "https conveyor ca.crt");
  assertEquals(
    scraped({ access: { secret: "mine" } }),
    "https conveyor ca.pem",
  );
  assertEquals(
    scraped({ tls: { secret: "mine" } }),
    "https shop-conveyor-clients.data.svc ca.crt",
  );
  assertEquals(scraped({ tls: { mode: "disabled" } }), "http");
});

test("The monitors verify the user's own certificates, or the chart names the missing value", () => {
  const configs = (values: object, tlsConfig = {}) => {
    const podMonitor = { enabled: true, tlsConfig };
    const { objects } = render({ ...values, podMonitor });
    return ["", "-sidecars"].map((end) =>
      objects[`PodMonitor/shop-conveyor${end}`].spec.podMetricsEndpoints[0]
        .tlsConfig
    );
  };
  const ca = { secret: { name: "mine", key: "ca.crt" } };
  const routers = { serverName: "a", ca }, sidecars = { serverName: "b", ca };
  const inSecret = { tls: { secret: "mine" } };
  assertEquals(configs(inSecret)[1], { ca });
  assertEquals(configs(inSecret, { sidecars })[1], sidecars);

  const own = { env: { CONVEYOR_TLS_CERT: "/a.crt", CONVEYOR_TLS_KEY: "/a" } };
  assertThrows(() => configs(own), Error, "podMonitor.tlsConfig.routers");
  assertThrows(() => configs(own, { routers }), Error, "tlsConfig.sidecars");
  assertEquals(configs(own, { routers, sidecars }), [routers, sidecars]);
});
