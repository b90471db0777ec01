/** The manifest of the last release gets today's image, and today's manifest changes to the chart. */
import { assertEquals } from "@std/assert";
import { parseAllDocuments } from "yaml";
import { createFolders } from "../../../lib/cli/commands/access/folders.ts";
import { lastRelease } from "../../fixtures/releases/released_source.ts";
import { until } from "../../fixtures/time/until.ts";
import { apply, type Cluster } from "./cluster.ts";
import { loseOne } from "./fault_steps.ts";
import { sh } from "./programs.ts";
import { Routers } from "./routers.ts";
import { Site } from "./site.ts";
import { hooksPort, Traffic } from "./traffic.ts";

const manifest = "docs/deploy/kubernetes.yaml";
const secret = "conveyor-router-access";

export async function update(cluster: Cluster): Promise<void> {
  await using site = await prepare(cluster, "released");
  const { routers } = site;
  const old = await sh(`git show ${lastRelease}:${manifest}`);
  const operator = await createAccess(routers);
  await applyManifest(site, old, await cluster.loadRelease(lastRelease));
  await applyPipelines(site, operator);
  await site.expect("planned", async () => {
    await applyManifest(site, old, cluster.image);
  });
  assertEquals((await routers.members()).map(({ id }) => id), [1, 2, 3]);
  await loseOne(site);
  await sh(`kubectl delete namespace ${routers.namespace} --wait=false`);
}

/** Helm takes the objects of the manifest over. */
export async function adopt(cluster: Cluster): Promise<void> {
  await using site = await prepare(cluster, "adopted");
  const { routers } = site;
  const operator = await createAccess(routers);
  await applyManifest(site, Deno.readTextFileSync(manifest), cluster.image);
  await applyPipelines(site, operator);
  await site.expect("planned", async () => {
    await routers.upgrade(
      { shortNames: true, access: { secret } },
      "--take-ownership --force-conflicts",
    );
    await routers.settled();
  });
  assertEquals((await routers.members()).map(({ id }) => id), [1, 2, 3]);
  await sh(`kubectl delete namespace ${routers.namespace} --wait=false`);
}

/** Makes the secret that the manifest needs. Returns the operator's token. */
async function createAccess(routers: Routers): Promise<string> {
  const folder = await sh("mktemp -d -p /run");
  await createFolders(`${folder}/access`, []);
  await routers.kubectl(
    `create secret generic ${secret} --from-file=${folder}/access/routers`,
  );
  return Deno.readTextFileSync(`${folder}/access/operator/token`).trim();
}

async function prepare(cluster: Cluster, namespace: string): Promise<Site> {
  const routers = new Routers(namespace, "conveyor", "conveyor");
  const site = await Site.prepare(cluster, routers);
  routers.values = { ...routers.values, pipelines: {}, secrets: { env } };
  return site;
}

const env = {
  PG_URL: { name: "db", key: "url" },
  COPY_URL: { name: "db", key: "copy" },
};

/** With the edits that a user makes: the image, secrets, grants, and a port for webhooks. */
async function applyManifest(
  { routers, traffic }: Site,
  text: string,
  image: string,
): Promise<void> {
  const objects = parseAllDocuments(text).map((each) => each.toJS())
    .filter(({ metadata }) => metadata.name !== "conveyor-clients");
  const set = objects.find(({ kind }) => kind === "StatefulSet");
  const [container] = set.spec.template.spec.containers;
  container.image = image;
  container.resources.requests.cpu = "250m";
  container.env.push(
    ...Object.entries(env).map(([name, secretKeyRef]) => ({
      name,
      valueFrom: { secretKeyRef },
    })),
    { name: "CONVEYOR_CONNECTOR_ENV", value: Object.keys(env).join() },
    {
      name: "CONVEYOR_CONNECTOR_HOSTS",
      value: `${traffic.host},0.0.0.0:${hooksPort}`,
    },
  );
  const clients = {
    apiVersion: "v1",
    kind: "Service",
    metadata: { name: "conveyor-clients" },
    spec: {
      selector: { app: "conveyor" },
      ports: [{ name: "hooks", port: hooksPort }],
    },
  };
  await apply([...objects, clients], `--namespace ${routers.namespace}`);
  await routers.settled();
}

async function applyPipelines(site: Site, token: string): Promise<void> {
  const files = Traffic.files("${env:PG_URL}");
  await site.routers.exec(
    1,
    `deno run -A clients/ctl/main.ts apply -f - --bearer-token ${token}`,
    Object.values(files).join("---\n"),
  );
  await until(async () => await site.traffic.server.count("ticks") > 40, 500);
}
