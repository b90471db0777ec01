/** The files in `docs/deploy/` agree with the code and with each other. */
import { assert, assertEquals } from "@std/assert";
import { parse, parseAllDocuments } from "yaml";
import { memoryLimitVariable } from "../../../lib/base/memory_limit.ts";
import { exitCodes } from "../../../lib/base/exit_codes.ts";
import { Configuration } from "../../../lib/cli/settings/configuration.ts";
import { readEnvironment } from "../../../lib/cli/settings/resolve_config.ts";
import {
  serverSettings,
  toRouterOptions,
} from "../../../lib/cli/settings/server_settings.ts";
import { sidecarSettings } from "../../../lib/cli/settings/sidecar_settings.ts";
import { variableOf } from "../../../lib/cli/settings/setting.ts";
import { drainTimeoutMs } from "../../../lib/core/net/limits.ts";
import { pinnedDenoRelease } from "../../../lib/base/deno_releases.ts";
import { all, file, files } from "../deployment_files.ts";

const root = new URL("../../../", import.meta.url);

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

Deno.test("Each alert says what to do", () => {
  const { groups: [{ rules }] } = parse(file("alerts.yaml"));
  for (const { alert, annotations } of rules) {
    assert(!alert || annotations.summary && annotations.action, alert);
  }
});
