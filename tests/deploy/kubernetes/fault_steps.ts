/** Steps in which pods stop, move, multiply or lose their volumes. Each ends with three ready pods. */
import { assert, assertEquals } from "@std/assert";
import { until } from "../../fixtures/time/until.ts";
import { outside } from "./cluster.ts";
import { podMsMax, type Routers } from "./routers.ts";
import type { Site } from "./site.ts";
import { chain, hooksPort, post, throughout } from "./traffic.ts";

const slowly = { pollMs: 2_000, stallMs: podMsMax };
const small = {
  requests: { cpu: "250m", memory: "512Mi" },
  limits: { cpu: "250m", memory: "512Mi" },
};

export async function deleteOne(site: Site): Promise<void> {
  const { routers } = site;
  await site.expect("planned", async () => {
    await routers.kubectl(`delete pod ${routers.name}-1`);
    await routers.settled();
  });
}

export async function deleteAll(site: Site): Promise<void> {
  const { routers } = site;
  await site.expect("outage", async () => {
    await routers.kubectl(`delete pods -l app=${routers.name}`);
    await routers.settled();
  });
}

export async function restart(site: Site): Promise<void> {
  const { routers } = site;
  await site.expect("planned", async () => {
    await routers.kubectl(`rollout restart statefulset/${routers.name}`);
    await routers.settled();
  });
}

export async function limit(site: Site): Promise<void> {
  await site.expect("planned", async () => {
    await site.routers.upgrade({ resources: small });
    await site.routers.settled();
  });
}

/** The first founder is the pod that could begin a second cluster. */
export async function loseOne(site: Site): Promise<void> {
  const { routers } = site;
  const before = (await routers.members()).map(({ id }) => id);
  await site.expect("crash", async () => {
    await routers.loseVolumes(1);
    await routers.settled();
    await untilMembers(routers, 3);
  });
  const added = (await routers.members()).filter(({ id }) =>
    !before.includes(id)
  );
  assertEquals(added.length, 1);
  assert(added[0]!.address.includes(`${routers.name}-1.`));
}

export async function loseTwo(site: Site): Promise<void> {
  const { routers } = site;
  await site.expect("crash", async () => {
    await routers.loseVolumes(1, 2);
    await routers.kubectl(`delete pod ${routers.name}-3`);
    await until(async () => {
      const pods = await routers.pods();
      return pods.filter(({ address }) => address).length === 3;
    }, slowly);
    await throughout(30_000, async () => {
      assertEquals((await routers.pods()).filter(({ isReady }) => isReady), []);
    });
    await routers.exec(3, "conveyor recover --yes");
    await routers.settled();
    await untilMembers(routers, 3);
  });
}

export async function scale(site: Site): Promise<void> {
  const { routers } = site;
  const scaleTo = async (count: number): Promise<void> => {
    await routers.kubectl(`scale sts/${routers.name} --replicas=${count}`);
    await routers.settled(count);
  };
  await site.expect("planned", async () => {
    await scaleTo(5);
    await untilMembers(routers, 5);
    const pods = await routers.pods();
    await routers.upgrade();
    await routers.settled(5);
    assertEquals(await routers.pods(), pods, "an upgrade keeps the number");
    await scaleTo(3);
    await untilMembers(routers, 3);
    // The fourth pod finds the volume of a removed node.
    await scaleTo(4);
    await untilMembers(routers, 4);
    await routers.helm("upgrade --set replicas=3 --force-conflicts");
    await routers.settled();
  });
}

/** The lab has no metrics of pods, so the autoscaler only holds its bounds. */
export async function autoscale(site: Site): Promise<void> {
  const { routers } = site;
  await site.expect("planned", async () => {
    for (const count of [4, 3]) {
      await routers.upgrade({
        autoscaler: { enabled: true, minReplicas: count, maxReplicas: count },
      });
      await routers.settled(count);
    }
    await routers.upgrade({ autoscaler: { enabled: false } });
    await routers.settled();
  });
}

/** 60 senders of 1 MB at one pod of 512Mi, while their sink is down. */
export async function flood(site: Site): Promise<void> {
  const { routers, cluster: { network }, traffic } = site;
  const [port, sinkPort] = [hooksPort + 1, 8099];
  const file = chain("bulk", {
    receive: { connector: { http: { listen: `0.0.0.0:${port}` } } },
    forward: { connector: { http: { url: `http://${outside}:${sinkPort}` } } },
  });
  await site.expect("planned", async () => {
    await site.addFiles(
      { "bulk.yaml": file },
      {
        ports: { hooks: hooksPort, bulk: port },
        grants: { hosts: [traffic.host, `${outside}:${sinkPort}`] },
        resources: { ...small, limits: { memory: "512Mi" } },
      },
    );
    await routers.settled();
  });

  const { address } = (await routers.pods())[0]!;
  const send = (name: string) =>
    post(address, port, name.padEnd(1_000_000), 5_000);
  // The other pipelines share the pod's bound, so their webhooks can get 429 too.
  await site.expect("outage", async () => {
    const answers = new Set<string>();
    const endMs = performance.now() + 40_000;
    await Promise.all(Array.from({ length: 60 }, async () => {
      await throughout(endMs - performance.now(), async () => {
        answers.add(await send(crypto.randomUUID()));
      });
    }));
    await routers.settled();
    assert(answers.has("429") && !answers.has("200"), [...answers].join());

    const arrived = new Set<string>();
    await using _sink = Deno.serve(
      { hostname: network.node, port: sinkPort, onListen: () => {} },
      async (request) => {
        arrived.add((await request.text()).trim());
        return new Response();
      },
    );
    await until(async () => await send("last") === "200", slowly);
    assert(arrived.has("last"));
    await routers.settled();
  });
}

/** Waits for `count` members. Only the three founders vote. */
async function untilMembers(routers: Routers, count: number): Promise<void> {
  await until(async () => {
    const members = await routers.members();
    const voters = members.filter(({ votes }) => votes);
    return members.length === count && voters.length === 3 &&
      voters.every(({ address }) => /-[123]\./.test(address));
  }, slowly).catch(async (cause) => {
    throw new Error(await routers.exec(1, "conveyor nodes"), { cause });
  });
}
