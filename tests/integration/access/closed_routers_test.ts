/**
 * Goal: the manual's steps close a cluster, and operators still reach it. Method: routers and their clients, each in a
 * network namespace.
 */
import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { root } from "../../fixtures/manual/manual_blocks.ts";
import {
  denoRun,
  Machines,
  machinesMissing,
} from "../../fixtures/net/machines.ts";
import { NumbersLoad, numbersPeer } from "../../fixtures/net/numbers_load.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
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
    waiver: "--tokens disabled --tls disabled",
  },
  "a cluster with tokens": {
    members: peers,
    tokens:
      "--tokens-file ../10.0.0.9/tokens --node-token-file ../10.0.0.9/node.token",
    waiver: "--tls disabled",
  },
};

for (const [name, { members, tokens, waiver }] of Object.entries(clusters)) {
  testOrSkip(
    machinesMissing,
    `${name} gets TLS with one stop`,
    async () => {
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
      const start = (host, more = "") =>
        host.start(
          `conveyor serve ${members(host.address)} ${tokens} \
          --connector-hosts 10.0.0.9 ${more}`,
          "The router is ready",
        );
      const routers = await Promise.all(
        hosts.map((host) => start(host, waiver)),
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
      await load.moves();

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
      await Promise.all(hosts.map((host) => start(host)));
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
  "the HTTP port has the router's certificate",
  async () => {
    await using machines = await Machines.start();
    const [router, own] = [await machines.add(1), await machines.add(9)];
    await own.output("conveyor access init --host 10.0.0.1");
    const files = "../10.0.0.9/access/routers";
    const job = await router.start(
      `conveyor serve --tokens-file ${files}/tokens --node-token-file ${files}/token \
      --tls-cert ${files}/cert.pem --tls-key ${files}/key.pem --tls-ca ${files}/ca.pem`,
      "The router is ready",
    );
    const visit = (link: string) =>
      own.run(
        `${denoRun} --cert access/operator/ca.pem ${root}tests/fixtures/net/dashboard_visit.ts ${link}`,
      );
    const link = await own.output(
      "conveyor dashboard --router https://10.0.0.1:50051",
    );
    assertMatch(link, /^https:\/\/10\.0\.0\.1:9464\/login/);
    const { stdout, stderr } = await visit(`'${link.trim()}'`);
    assertEquals(stdout.trim().split("\n"), [
      "plain: no answer",
      "metrics: 200",
      "cookie: Secure",
      "page: 200",
      "logout: 200",
      "page: 401",
    ], stderr);

    await own.output("conveyor access renew --host 10.0.0.1,renewed.test");
    const names = `deno eval 'import { connect } from "node:tls";
    const socket = connect({ host: "10.0.0.1", port: 9464, rejectUnauthorized: false }, () => {
      console.log(socket.getPeerCertificate().subjectaltname); Deno.exit(); })'`;
    await until(async () =>
      (await own.run(names)).stdout.includes("renewed.test")
    );
    assertEquals((await job.end("SIGTERM")).code, 0);
  },
);
