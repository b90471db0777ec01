/**
 * Goal: the changelog's steps bring a cluster of the last release to this version under load, and the manual's steps then
 * close it. Method: three routers with the flags of that release's manual, each in a network namespace.
 */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { root } from "../../fixtures/manual/manual_blocks.ts";
import { Machines, machinesMissing } from "../../fixtures/net/machines.ts";
import { NumbersLoad, numbersPeer } from "../../fixtures/net/numbers_load.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import {
  lastRelease,
  packageOf,
} from "../../fixtures/releases/released_source.ts";
import { until } from "../../fixtures/time/until.ts";

const addresses = [1, 2, 3].map((number) => `10.0.0.${number}`);
const urls = (scheme: string) =>
  addresses.map((each) => `${scheme}://${each}:50051`).join();
const founders = (address: string) =>
  `--founders ${
    addresses.map((each) => `${each}:50052`)
  } --advertise-addr ${address}:50052`;
const peers = (address: string) =>
  `--node-id ${address.at(-1)} --peers ${
    addresses.map((each) => `${each.at(-1)}=${each}:50052`)
  }`;

const pipeline = `id: numbers
enabled: true
stages: [{ id: in, source: numbers }, { id: out, sink: { url: "http://10.0.0.9:50061" } }]
edges: [in -> out]
`;

const clusters = {
  "an open cluster": {
    members: founders,
    tokens: "",
    step: "--tokens disabled --tls disabled",
  },
  "a cluster with tokens": {
    members: peers,
    tokens:
      "--tokens-file ../10.0.0.9/tokens --node-token-file ../10.0.0.9/node.token",
    step: "--tls disabled",
  },
};

for (const [name, { members, tokens, step }] of Object.entries(clusters)) {
  testOrSkip(
    machinesMissing,
    `${name} is updated under load, and gets TLS with one stop`,
    async () => {
      const released = `deno run -A --quiet ${await packageOf(
        lastRelease,
      )}server.ts`;
      await using machines = await Machines.start();
      const [own, ...hosts] = await Array.fromAsync(
        [9, 1, 2, 3],
        (number) => machines.add(number),
      );
      if (tokens) {
        await own.output(`for role in node operator source; do
        conveyor token create $role --role $role --tokens-file tokens > $role.token; done`);
      }
      const operator = tokens && "--bearer-token $(cat operator.token)";
      const flagsOf = (host) =>
        `${members(host.address)} ${tokens} --connector-hosts 10.0.0.9`;
      const start = (host, program: string, more = "") =>
        host.start(
          `${program} ${flagsOf(host)} ${more}`,
          "The router is ready",
        );
      const routers = await Promise.all(
        hosts.map((host) => start(host, released)),
      );
      const sink = await own.start(`${numbersPeer} sink`, "ready");
      own.write("numbers.yaml", pipeline);
      await own.output(
        `conveyor apply -f numbers.yaml --router ${
          urls("http")
        } --timeout-ms 60000 ${operator}`,
      );
      const load = await NumbersLoad.start(
        own,
        `${urls("http")} 1 ${tokens && "source.token"}`,
      );

      for (const [at, host] of hosts.entries()) {
        assertEquals((await routers[at].end("SIGTERM")).code, 0);
        if (at === 0) {
          const { code, stderr } = await host.run(
            `conveyor serve ${flagsOf(host)}`,
          );
          assertEquals(code, 64);
          assertStringIncludes(stderr, `set ${step} instead`);
        }
        routers[at] = await start(host, "conveyor serve", step);
        await load.moves();
      }

      await own.output(`conveyor access init
      ${
        tokens
          ? ""
          : "conveyor token create numbers --role source > source.token"
      }
      for host in ${
        addresses.join(" ")
      }; do cp -r access/routers ../$host/access; done`);
      await load.finish(sink.output);
      await Promise.all(routers.map((router) => router.end("SIGTERM")));
      await Promise.all(hosts.map((host) => start(host, "conveyor serve")));
      const closed = await NumbersLoad.start(
        own,
        `${urls("https")} 1000000 source.token access/operator/ca.pem`,
      );
      await closed.moves();
      await closed.finish(sink.output);
      for (const address of members === peers ? addresses : []) {
        await own.output(
          `conveyor nodes add ${
            address.at(-1)
          } https://${address}:50052 --router ${urls("https")} ${operator}`,
        );
      }
      // Founders tell the leader their new addresses by themselves.
      await until(async () => {
        const nodes = await own.output(
          `conveyor nodes --router ${urls("https")} ${operator}`,
        );
        return nodes.match(/^[123] +https:\S+ +\w+ +yes/gm)?.length === 3;
      });
    },
  );
}

testOrSkip(
  machinesMissing,
  "a router that others have joined does not fall back to loopback",
  async () => {
    await using machines = await Machines.start();
    const [first, second] = [await machines.add(1), await machines.add(2)];
    const waived = "conveyor serve --tokens disabled --tls disabled";
    const router = await first.start(waived, "The router is ready");
    await second.start(
      `${waived} --node-id 2 --join 10.0.0.1:50051 --advertise-addr 10.0.0.2:50052`,
      "Node has its vote",
    );
    await router.end("SIGKILL");
    const { code, stderr } = await first.run("conveyor serve");
    assertEquals(code, 64, stderr);
    assertStringIncludes(stderr, '"10.0.0.1:50052" is beyond loopback');
  },
);

testOrSkip(
  machinesMissing,
  "a sidecar with only its own token, and a service without an address, work after their steps",
  async () => {
    await using machines = await Machines.start();
    const [router, pod, own] = await Array.fromAsync(
      [1, 2, 9],
      (number) => machines.add(number),
    );
    await own.output(`for role in operator sidecar source; do
      conveyor token create $role --role $role --tokens-file tokens > $role.token; done`);
    const tokens = "--tokens-file ../10.0.0.9/tokens";
    await router.start(
      `conveyor serve ${tokens} --tls disabled --connector-hosts 10.0.0.9`,
      "The router is ready",
    );
    const service = (options: string) =>
      own.start(
        `deno eval --config ${root}deno.json 'import { serveSink } from "${root}lib/connector/connector.ts";
          await serveSink(({ text }) => console.log("stored", text), { ${options} }); console.log("ready")'`,
        "ready",
      );
    const before = await service("");
    assertEquals(await own.listeners(), ["127.0.0.1:50051", "[::1]:50051"]);
    await before.end("SIGKILL");
    const sink = await service('address: "0.0.0.0:50051"');
    own.write("numbers.yaml", pipeline.replace("50061", "50051"));
    await own.output(
      "conveyor apply -f numbers.yaml --router 10.0.0.1:50051 --bearer-token $(cat operator.token)",
    );

    const sidecar =
      "conveyor sidecar --sidecar-id pod --node-token-file ../10.0.0.9/sidecar.token --tls disabled";
    const env = {
      CLUSTER_ENDPOINT: "10.0.0.1:50051",
      LOCAL_SERVICES: "numbers=source",
      POD_IP: pod.address,
    };
    assertEquals((await pod.run(sidecar, env)).code, 64);
    await pod.start(`${sidecar} ${tokens}`, " is ready", env);
    const push = "echo 17 | conveyor push numbers --router 10.0.0.2:9091";
    assertEquals((await own.run(push)).code, 77);
    await own.output(`${push} --bearer-token $(cat source.token)`);
    await until(() => sink.output().includes("stored 17"));
  },
);
