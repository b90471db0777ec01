// deno-lint-ignore-file no-console -- it reports on the console
/**
 * `deno task kubernetes STEP...` runs the image, the chart and the unit on real Kubernetes and systemd.
 * The steps of one run share a cluster and an install, and run in the given order.
 */
import { Cluster, ipv4, ipv6 } from "./cluster.ts";
import * as faults from "./fault_steps.ts";
import { sh } from "./programs.ts";
import { sidecars } from "./sidecar_step.ts";
import { Site } from "./site.ts";
import { unit } from "./unit_step.ts";
import { adopt, update } from "./update_step.ts";
import * as values from "./value_steps.ts";

let started: Promise<Cluster> | undefined, installed: Promise<Site> | undefined;
const names = Deno.args.filter((name) => name !== "--inside");
const cluster = () =>
  started ??= Cluster.start(names.includes("ipv6") ? ipv6 : ipv4);
const onChart = (step: (site: Site) => Promise<void>) => async () =>
  step(await (installed ??= Site.install(await cluster())));

const steps: Readonly<Record<string, () => Promise<void>>> = {
  "delete-one": onChart(faults.deleteOne),
  "delete-all": onChart(faults.deleteAll),
  "password": onChart(values.rotatePassword),
  "limit": onChart(faults.limit),
  "restart": onChart(faults.restart),
  "lose-one": onChart(faults.loseOne),
  "lose-two": onChart(faults.loseTwo),
  "scale": onChart(faults.scale),
  "autoscale": onChart(faults.autoscale),
  "edit": onChart(values.edit),
  // With this step, the whole cluster has only IPv6.
  "ipv6": onChart(faults.deleteOne),
  "flood": onChart(faults.flood),
  "tokens": onChart(values.tokens),
  "lack-secret": onChart(values.lackSecret),
  "once": onChart(values.once),
  "tls": onChart(values.tls),
  "update": async () => update(await cluster()),
  "adopt": async () => adopt(await cluster()),
  "sidecars": async () => sidecars(await cluster()),
  "unit": unit,
};

/** Runs this program again in the lab. */
async function enterLab(): Promise<number> {
  const lab = (...args: string[]) =>
    new Deno.Command(`${import.meta.dirname}/lab`, { args }).spawn().status;
  if (!(await lab("--check")).success) {
    console.log(`0 passed, 0 failed, ${names.length} ignored`);
    return 0;
  }
  const python = names.includes("sidecars") ? ["grpc_python"] : [];
  for (const name of ["helm", "postgres18", "kubernetes", ...python]) {
    const { code } = await new Deno.Command(`.ci/servers/${name}`).spawn()
      .status;
    if (code !== 0) return code;
  }
  const program = [Deno.execPath(), "run", "-A", import.meta.filename!];
  return (await lab(...program, "--inside", ...names)).code;
}

async function runSteps(): Promise<number> {
  for (const [at, name] of names.entries()) {
    const startMs = performance.now();
    console.log(name);
    try {
      await steps[name]!();
    } catch (error) {
      console.log(await evidence(), error);
      console.log(`To repeat it alone: deno task kubernetes ${name}`);
      console.log(`${at} passed, 1 failed`);
      return 1;
    }
    console.log(`  ok in ${Math.round((performance.now() - startMs) / 1e3)} s`);
  }
  console.log(`${names.length} passed, 0 failed`);
  return 0;
}

/** The lab's files end with it, so this keeps all logs, and shows the pods. */
function evidence(): Promise<string> {
  const folder = Deno.makeTempDirSync({ prefix: "conveyor-kubernetes-" });
  return sh(`cp -r /var/log/. ${folder}; echo "The logs are in ${folder}"
    kubectl get pods --all-namespaces -o wide || true
    kubectl get events --all-namespaces --field-selector type=Warning || true`);
}

if (names.length === 0 || !names.every((name) => Object.hasOwn(steps, name))) {
  console.error(
    `Usage: deno task kubernetes STEP...\nThe steps are: ${
      Object.keys(steps).join(", ")
    }`,
  );
  Deno.exit(64);
}
if (!Deno.args.includes("--inside")) Deno.exit(await enterLab());
const code = await runSteps();
await installed?.then((site) => site[Symbol.asyncDispose](), () => {});
Deno.exit(code);
