/** What the files in `docs/deploy/` say about the router is true. */
import { hash } from "node:crypto";
import { basename } from "node:path";
import { assert, assertEquals } from "@std/assert";
import { memoryLimitVariable } from "../../lib/base/memory_limit.ts";
import { RouterServer } from "@conveyor/grpc";
import { parse, parseAllDocuments } from "yaml";
import { exitCodes } from "../../lib/base/exit_codes.ts";
import { Configuration } from "../../lib/cli/configuration.ts";
import { readEnvironment } from "../../lib/cli/resolve_config.ts";
import {
  serverSettings,
  toRouterOptions,
} from "../../lib/cli/server_settings.ts";
import { sidecarSettings } from "../../lib/cli/sidecar_settings.ts";
import { variableOf } from "../../lib/cli/setting.ts";
import { drainTimeoutMs } from "../../lib/net/limits.ts";
import { pinnedDenoRelease } from "../../lib/net/runtime/deno_release.ts";
import { checkout, filesAt, readSource } from "../../lib/pack/package_files.ts";
import { ctl } from "../fixtures/process/ctl.ts";
import { freePorts } from "../fixtures/process/free_ports.ts";
import { inFolder } from "../fixtures/process/in_folder.ts";
import { Shell } from "../fixtures/process/shell.ts";
import { until } from "../fixtures/time/until.ts";

const root = new URL("../../", import.meta.url);
const files = new Map(
  filesAt("docs/deploy").map((path) => [basename(path), readSource(path)]),
);

function file(name: string): string {
  return files.get(name)!;
}

/** The first groups of all matches. */
function all(pattern: RegExp, text: string): string[] {
  return Array.from(text.matchAll(pattern), ([, found]) => found!);
}

Deno.test("Deployment files set variables that exist", () => {
  const known = new Set([
    ...[...serverSettings, ...sidecarSettings].map(variableOf),
    memoryLimitVariable,
    ...["CONVEYOR_ROUTER", "CONVEYOR_BEARER_TOKEN", "CONVEYOR_TLS_SERVER_NAME"],
  ]);
  const named = [...files.values()].flatMap((text) =>
    all(/\b(CONVEYOR_[A-Z_]+)/g, text)
  );
  assert(named.length > 0);
  assertEquals(named.filter((name) => !known.has(name)), []);
});

Deno.test("The manifests with a sidecar set only variables that it reads", () => {
  const known = [...sidecarSettings.map(variableOf), memoryLimitVariable];
  for (const manifest of ["sidecar-deployment.yaml", "sidecar-job.yaml"]) {
    const [sidecar] = parse(file(manifest)).spec.template.spec.initContainers;
    for (const { name } of sidecar.env) assert(known.includes(name), name);
  }
});

Deno.test("Deployment files name files that exist, and the pinned Deno", async () => {
  const dockerfile = file("Dockerfile");
  assertEquals(all(/^FROM (.+)$/gm, dockerfile), [
    `docker.io/denoland/deno:${pinnedDenoRelease}`,
  ]);
  const copied = all(/^COPY (.+) \S+$/gm, dockerfile).join(" ").split(" ");
  const scripts = ["Dockerfile", "compose.yaml", "conveyor.service"].flatMap((
    name,
  ) => all(/(?:[\s"]|\/app\/)(\w[\w/]+\.ts)\b/g, file(name)));
  assert(copied.length > 0 && scripts.length > 0);
  for (const path of [...copied, ...scripts]) {
    await Deno.stat(new URL(path, root));
  }
});

Deno.test("The image has the bundler, and a pg_dump for the server of compose.yaml", () => {
  assert(/&& deno bundle /.test(file("Dockerfile")));
  assertEquals(all(/^ARG POSTGRES=(\d+)$/gm, file("Dockerfile")), [
    parse(file("compose.yaml")).services.postgres.image.split(":")[1],
  ]);
});

Deno.test("Each pod of the StatefulSet knows its address and finds the others", async () => {
  const objects = parseAllDocuments(file("kubernetes.yaml"))
    .map((document) => document.toJS());
  const set = objects.find(({ kind }) => kind === "StatefulSet");
  const service = objects.find(({ spec }) => spec.clusterIP === "None");
  const { template, ordinals, replicas, serviceName } = set.spec;
  assertEquals(serviceName, service.metadata.name);
  const [container] = template.spec.containers;
  const pods = Array.from(
    { length: replicas },
    (_, at) => `${set.metadata.name}-${ordinals.start + at}`,
  );
  // Running clusters have stored these addresses.
  const founders = [1, 2, 3].map((id) => `conveyor-${id}.conveyor:50052`);
  assertEquals(pods.map((pod) => `${pod}.${serviceName}:50052`), founders);
  for (const [at, pod] of pods.entries()) {
    const environment = new Map<string, string | undefined>(
      container.env.map(({ name, value }: { name: string; value?: string }) => [
        name,
        value?.replace("$(POD_NAME)", pod),
      ]),
    );
    const values = readEnvironment(
      serverSettings,
      (name) => environment.get(name),
    );
    const options = await toRouterOptions(
      new Configuration(serverSettings, [values]),
      Deno.readTextFile,
    );
    assertEquals(options.founders, founders);
    assertEquals(options.advertiseAddr, founders[at]);
    assert(
      template.spec.terminationGracePeriodSeconds * 1_000 >
        options.settings!.drainTimeoutMs! + options.settings!.stopDelayMs!,
    );
  }
});

Deno.test("The systemd unit restarts the router unless an operator is needed", () => {
  const unit = file("conveyor.service");
  const { usage, noPermission, configuration } = exitCodes;
  assertEquals(all(/^RestartPreventExitStatus=(.+)$/gm, unit), [
    [usage, noPermission, configuration].join(" "),
  ]);
  const [seconds] = all(/^TimeoutStopSec=(\d+)$/gm, unit);
  assert(Number(seconds) * 1_000 > drainTimeoutMs);
});

Deno.test("The router has all metrics and paths of the deployment files, and the manual lists its metrics", async () => {
  await inFolder(async (dataDir) => {
    const token = crypto.randomUUID();
    await using router = new RouterServer({
      grpcAddr: "127.0.0.1:0",
      httpAddr: "127.0.0.1:0",
      dataDir,
      settings: {
        access: { tokens: `operator sha256:${hash("sha256", token)}` },
      },
    });
    const { grpc, http } = await router.start();
    const env = {
      CONVEYOR_ROUTER: `http://${grpc}`,
      CONVEYOR_BEARER_TOKEN: `${token}\n`, // as in a Secret that was made from a file
    };
    const pipeline = `${dataDir}/ticks.yaml`;
    await Deno.writeTextFile(
      pipeline,
      `id: ticks
enabled: true
stages: [{ id: clock, connector: generate }, { id: wall, connector: { log: { level: debug } } }]
edges: [clock -> wall]`,
    );
    const applied = await ctl(["apply", "-f", pipeline], { env });
    assertEquals(applied.code, 0, applied.stderr);
    const get = async (path: string): Promise<string> => {
      const response = await fetch(`http://${http}${path}`);
      const text = await response.text();
      assertEquals(response.status, 200, `${path}: ${text}`);
      return text;
    };
    const written = /^conveyor_stage_records_total\{.*stage="wall"\} [1-9]/m;
    await until(async () => written.test(await get("/metrics")));

    const metrics = new Set(all(/^(?:# HELP )?(\w+)/gm, await get("/metrics")));
    const named = [file("alerts.yaml"), file("dashboard.json")].flatMap((
      text,
    ) => all(/\b((?:conveyor|process)_\w+)/g, text));
    assert(named.length > 0);
    assertEquals(named.filter((name) => !metrics.has(name)), []);
    const manual = Deno.readTextFileSync(
      new URL("docs/reference/metrics.md", root),
    );
    const listed = all(/^\| `conveyor_(\w+)`/gm, manual);
    const ofRouter = all(/^# HELP conveyor_(\w+)/gm, await get("/metrics"));
    assertEquals(
      [...new Set(listed).symmetricDifference(new Set(ofRouter))].sort(),
      [
        // These need a sidecar, traces, a repeat or a changed value.
        "calls",
        "pod_service_calls",
        "pod_service_healthy",
        "spans_dropped_total",
        "spans_exported_total",
        "stage_repeats_total",
        "stage_value_warnings_total",
      ],
    );
    const samples = (await get("/metrics"))
      .matchAll(/^(\w+?)(?:_bucket|_sum|_count)?(?:\{(.*)\})? /gm);
    for (const [, name, labels = ""] of samples) {
      const row = manual.split("\n").find((it) =>
        it.startsWith(`| \`${name}\``)
      );
      assertEquals(
        all(/`(\w+)`/g, row!.split("|")[3]!),
        all(/(\w+)="/g, labels).filter((label) => label !== "le"),
        name,
      );
    }
    const paths = [file("Dockerfile"), file("kubernetes.yaml")].flatMap((
      text,
    ) => all(/(?:path: |:9464)(\/\w+)/g, text));
    assertEquals(paths.length, 4);
    for (const path of paths) await get(path);
  });
});

Deno.test("A router runs functions with the unit's command, if Deno and its folder are links", () =>
  inFolder(async (machine) => {
    const [command] = all(/^ExecStart=(.+)$/gm, file("conveyor.service"));
    const [grpc, http] = freePorts(2);
    const env = { CONVEYOR_ROUTER: `http://127.0.0.1:${grpc}` };
    const shell = new Shell(checkout, {
      CONVEYOR_DATA_DIR: `${machine}/conveyor`,
      CONVEYOR_LISTEN_ADDR: `127.0.0.1:${grpc}`,
      CONVEYOR_HTTP_ADDR: `127.0.0.1:${http}`,
    });
    // With DynamicUser, the state directory is a link.
    await shell.output(`cd ${machine}
      mkdir -p private/conveyor
      ln -s private/conveyor conveyor
      ln -s ${Deno.execPath()} deno
      cat > same.yaml <<END
id: same
stages: [{ id: in, source: in }, { id: same, function: "export default (r) => r" }, { id: out, connector: log }]
edges: [in -> same -> out]
END`);
    await using _router = await shell.start(
      command!.replace(/\/usr\/local\/bin|\/var\/lib/g, machine)
        .replace("--allow-net", "--allow-net=127.0.0.1"),
      "The router is ready",
    );
    const applied = await ctl(["apply", "-f", `${machine}/same.yaml`], { env });
    assertEquals(applied.code, 0, applied.stderr);
  }));
