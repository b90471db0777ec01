/**
 * Goal: the steps of docs/tasks/access.md close a cluster on several machines, and renew its certificates without an
 * outage. Method: each machine is a network namespace, and all packets between them are recorded.
 */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { python } from "../../fixtures/servers/grpc_python.ts";
import { blockUnder, root } from "../../fixtures/manual/manual_blocks.ts";
import { Machines, machinesMissing, scp } from "../../fixtures/net/machines.ts";
import { NumbersLoad, numbersPeer } from "../../fixtures/net/numbers_load.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { until } from "../../fixtures/time/until.ts";

const page = "docs/tasks/access.md";

const pipeline = (source: string) => `id: ${source}
enabled: true
stages: [{ id: in, source: ${source} }, { id: out, sink: store }]
edges: [in -> out]
`;

testOrSkip(
  machinesMissing ?? python.missing,
  "three routers and a sidecar take one step, show nothing in plain text, and renew under load",
  async () => {
    await using machines = await Machines.start();
    const packets = await machines.record();
    const [own, pod, ...hosts] = await Array.fromAsync(
      [9, 4, 1, 2, 3],
      (number) => machines.add(number),
    );
    const [copy] = /^for host .*scp -r.*/m.exec(
      Deno.readTextFileSync(root + page),
    )!;
    await own.output(`${scp}${await blockUnder(page, "Several machines")}
      ${await blockUnder(page, "Tokens and roles")}
      ${copy}
      scp -r access/sidecars 10.0.0.4:access
      cp access/operator/ca.pem .`);

    const start = (await blockUnder("docs/tasks/cluster.md", "Start a cluster"))
      .replace("conveyor serve", "exec $&");
    const routers = await Promise.all(hosts.map((host) => {
      host.write(
        "start",
        start.replace("addr 10.0.0.1", `addr ${host.address}`),
      );
      return host.start("bash start", "The router is ready");
    }));
    const all = hosts.map(({ address }) => `${address}:50051`);
    const env = { CONVEYOR_ROUTER: all.join(), CONVEYOR_TIMEOUT_MS: "60000" };
    const sink = await pod.start(`${numbersPeer} sink`, "ready");
    await pod.start(
      `conveyor sidecar --sidecar-id pod --cluster-endpoint ${all} --local-services store=sink@127.0.0.1:50061`,
      "The sidecar is ready",
    );
    own.write("all.yaml", ["numbers", "orders"].map(pipeline).join("---\n"));
    await own.output("conveyor apply -f all.yaml", env);
    const load = await NumbersLoad.start(
      own,
      `${all.map((each) => `https://${each}`)} 1 checkout.token ca.pem`,
    );
    await load.moves();

    await own.output(scp + await blockUnder(page, "Renew a certificate"));
    await until(() =>
      routers.every((router) =>
        router.output().includes("Certificates reloaded")
      )
    );
    const shown = await own.output(
      `${python.bin}/python -c 'import ssl; print(ssl.get_server_certificate(("10.0.0.2", 50051)))'`,
    );
    assertEquals(
      shown.trim(),
      Deno.readTextFileSync(`${own.folder}/access/routers/cert.pem`).trim(),
    );
    await load.moves();
    await load.finish(sink.output);

    own.write(
      "push.py",
      await blockUnder(page, "A client in Python", "python"),
    );
    await own.output(`conveyor proto .
      ${python.bin}/python -m grpc_tools.protoc -I . conveyor/*.proto --python_out=. --grpc_python_out=.
      ${python.bin}/python push.py`);
    await until(() => sink.output().includes("stored hello."));
    assertEquals(
      (await own.output("conveyor nodes", env)).match(/https:/g)?.length,
      3,
    );

    await own.output(
      `deno eval --unsafely-ignore-certificate-errors 'const headers = { authorization: "Bearer " + Deno.args[0] };
      Deno.exit((await fetch("https://10.0.0.1:9464/metrics", { headers })).ok ? 0 : 1)' $(cat access/operator/token)`,
    );
    const tokens = await own.output("cat access/*/token checkout.token");
    const seen = packets();
    assert(seen.length > 100_000);
    assertEquals(
      [...tokens.match(/.+/g)!, "salary", "Bearer"].filter((text) =>
        seen.includes(text)
      ),
      [],
    );
    // The recording would show such a text.
    await own.run("echo salary > /dev/tcp/10.0.0.1/9464");
    await until(() => packets().includes("salary"));

    const { code, stderr } = await own.run(
      "conveyor nodes --router 10.0.0.4:9091",
    );
    assertEquals(code, 69);
    assertStringIncludes(stderr, "TLS failed");
  },
);
