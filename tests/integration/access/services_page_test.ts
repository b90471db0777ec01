/**
 * Goal: with the steps of docs/tasks/access.md, no record and no token crosses the network in plain text, whichever way
 * a service is called. Method: each machine is a network namespace, and all packets between them are recorded.
 */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { blockUnder, root } from "../../fixtures/manual/manual_blocks.ts";
import {
  denoRun,
  Machines,
  machinesMissing,
  scp,
  startQuiet,
} from "../../fixtures/net/machines.ts";
import {
  installPython,
  mailSink,
  wetTransform,
} from "../../fixtures/net/manual_services.ts";
import { NumbersLoad, numbersPeer } from "../../fixtures/net/numbers_load.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { python } from "../../fixtures/servers/grpc_python.ts";
import { until } from "../../fixtures/time/until.ts";

const page = "docs/tasks/access.md";

testOrSkip(
  machinesMissing ?? python.missing,
  "three routers, a sidecar, and services of the kit and in Python show no record and no token",
  async () => {
    await using machines = await Machines.start();
    const packets = await machines.record();
    const [own, pod, kit, snake, ...hosts] = await Array.fromAsync(
      [9, 4, 5, 6, 1, 2, 3],
      (number) => machines.add(number),
    );
    const [copy] = /^for host .*scp -r.*/m.exec(
      Deno.readTextFileSync(root + page),
    )!;
    await own.output(`${scp}${await blockUnder(page, "Several machines")}
      ${await blockUnder(page, "Tokens and roles")}
      ${copy}
      ${await blockUnder(page, "Services")}
      scp -r access/sidecars 10.0.0.4:access`);

    const start = (await blockUnder("docs/tasks/cluster.md", "Start a cluster"))
      .replace("conveyor serve", "exec $&");
    await Promise.all(hosts.map((host) => {
      host.write(
        "start",
        start.replace("addr 10.0.0.1", `addr ${host.address}`),
      );
      return host.start("bash start", "The router is ready", {
        CONVEYOR_CONNECTOR_HOSTS: snake.address,
      });
    }));
    const all = hosts.map(({ address }) => `${address}:50051`);
    const env = { CONVEYOR_ROUTER: all.join(), CONVEYOR_TIMEOUT_MS: "60000" };
    const store = await pod.start(`${numbersPeer} sink`, "ready");
    await pod.start(
      `conveyor sidecar --sidecar-id pod --cluster-endpoint ${all} --local-services store=sink@127.0.0.1:50061`,
      "The sidecar is ready",
    );
    kit.write("mail.js", await mailSink());
    const mail = await startQuiet(kit, `${denoRun} mail.js`);
    await installPython(snake);
    snake.write("wet.py", await wetTransform());
    snake.write("saved", "");
    await startQuiet(snake, `${python.bin}/python wet.py`);
    await startQuiet(
      snake,
      `${python.bin}/python sink.py 10.0.0.6:50063 saved`,
    );

    own.write(
      "numbers.yaml",
      `id: numbers
enabled: true
stages:
  - { id: in, source: numbers }
  - { id: wet, transform: wet }
  - { id: mail, sink: mail }
  - { id: store, sink: store }
  - { id: save, ${(await blockUnder(page, "Services", "text")).trim()} }
edges: [in -> wet -> mail, wet -> store, wet -> save]
`,
    );
    await own.output("conveyor apply -f numbers.yaml", env);
    const load = await NumbersLoad.start(
      own,
      `${
        all.map((each) => `https://${each}`)
      } 1 checkout.token access/operator/ca.pem`,
    );
    await load.moves();
    await load.finish(mail.output);
    await load.finish(store.output);
    await load.finish(() =>
      Deno.readTextFileSync(`${snake.folder}/saved`).replaceAll('"}', ".")
    );
    const services = await own.output("conveyor services", env);
    assertMatch(services, /^mail-1 .* yes$/m);
    assertMatch(services, /^wet-1 .* yes$/m);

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
    await own.run("echo salary > /dev/tcp/10.0.0.5/50051");
    await until(() => packets().includes("salary"));
  },
);
