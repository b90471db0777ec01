// deno-lint-ignore-file no-console -- it reports on the console
/** The shipped Deployment and Job beside the chart: records go through a Python model in pods into PostgreSQL. */
import { assert, assertEquals } from "@std/assert";
import { until } from "../../fixtures/time/until.ts";
import { type Cluster, load } from "./cluster.ts";
import { buildModel } from "./images.ts";
import { type ModelCount, ModelLoad, senderCount } from "./model_load.ts";
import { sh } from "./programs.ts";
import { podMsMax, Routers } from "./routers.ts";
import { secretUrl, Site } from "./site.ts";
import { chain, hooksPort } from "./traffic.ts";

const clean: ModelCount = {
  failed: [],
  missing: 0,
  repeatedRows: 0,
  repeatedAtModel: 0,
};

export async function sidecars(cluster: Cluster): Promise<void> {
  const model = await buildModel();
  await load(model);
  const routers = new Routers("models", "other", "conveyor");
  await using site = await Site.prepare(cluster, routers);
  await install(site);
  using webhooks = new ModelLoad(
    site.traffic.server.sql,
    cluster.network.node,
    await routers.clientsAddress(),
  );
  const applyShipped = (name: string) =>
    routers.kubectl(
      "apply -f -",
      Deno.readTextFileSync(`docs/deploy/${name}`)
        .replaceAll("image: conveyor", `image: ${cluster.image}`)
        .replaceAll("image: model", `image: ${model}`),
    );

  await applyShipped("sidecar-deployment.yaml");
  await routers.kubectl("rollout status deployment/model --timeout=2m");
  const planned = await webhooks.during(() => scaleAndRoll(site, webhooks));
  console.log(`  planned: ${JSON.stringify(planned)}`);
  const crash = await webhooks.during(() => killOne(site));
  console.log(`  crash: ${JSON.stringify(crash)}`);
  await applyShipped("sidecar-job.yaml");
  await routers.kubectl(
    "wait --for=condition=Complete job/numbers --timeout=2m",
  );

  assertEquals(await webhooks.count(200), clean, "the Job");
  assertEquals(planned, clean);
  assertEquals({ ...crash, repeatedAtModel: 0 }, clean);
  assert(crash.repeatedAtModel <= senderCount, "repeats at the model");
}

/** The routers run as OpenShift would run them: as a user that the image does not know. */
async function install({ routers, traffic }: Site): Promise<void> {
  await traffic.server.sql`create table scores (n int, pod text not null)`;
  const ask = { transform: "model", parallelism: "auto" };
  const store = {
    connector: { postgres: { url: secretUrl, table: "scores" } },
  };
  const receive = { connector: { http: { listen: `0.0.0.0:${hooksPort}` } } };
  const read = { source: "numbers" }, keep = { function: { file: "keep.ts" } };
  const user = 1_000_680_000;
  await routers.upgrade({
    fullnameOverride: routers.name,
    openshift: true,
    tokens: { sidecar: true },
    podTemplate: {
      spec: { securityContext: { runAsUser: user, fsGroup: user } },
    },
    pipelines: {
      "hooks.yaml": chain("hooks", { receive, ask, store }),
      "numbers.yaml": chain("numbers", { read, keep, ask, store }),
      "keep.ts": "export default ({ json }) => ({ json });",
    },
  });
  await routers.settled();
}

async function scaleAndRoll(site: Site, webhooks: ModelLoad): Promise<void> {
  const { routers } = site;
  await working(site, 1);
  const one = await webhooks.rate(150);
  await routers.kubectl("scale deployment/model --replicas=3");
  await working(site, 3);
  const three = await webhooks.rate(750);
  console.log(
    `  records a second: ${one.toFixed(1)}, then ${three.toFixed(1)}`,
  );
  assert(three >= 2.5 * one, "three pods must give 2.5 times the rate of one");
  await routers.kubectl("rollout restart deployment/model");
  await working(site, 3);
}

/** Even `kubectl delete --now` sends SIGTERM first, so containerd kills the containers. */
async function killOne(site: Site): Promise<void> {
  const [pod] = await working(site, 3);
  await sh(`ctr="ctr --namespace k8s.io"
    for id in $($ctr containers list --quiet 'labels."io.kubernetes.pod.name"==${pod},labels."io.cri-containerd.kind"==container'); do
      $ctr tasks kill --all --signal KILL $id; killed=$id
    done
    test "$killed"`);
  await site.routers.kubectl(`delete pod --now ${pod}`);
  await working(site, 3);
}

/** Waits until exactly `count` pods exist, and the table has rows from each. Resolves with their names. */
async function working(site: Site, count: number): Promise<string[]> {
  const { routers, traffic: { server: { sql } } } = site;
  await routers.kubectl("rollout status deployment/model --timeout=3m");
  let names: string[] = [];
  await until(async () => {
    names = (await routers.pods("model")).map(({ name }) => name);
    const rows =
      await sql`select distinct pod from scores where pod = any(${names})`;
    return names.length === count && rows.length === count;
  }, { pollMs: 1_000, stallMs: podMsMax });
  return names;
}
