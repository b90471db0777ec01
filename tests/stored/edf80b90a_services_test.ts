/**
 * Goal: the upgrade's steps bring the access folders and registered services of release edf80b90a to TLS, and lose no
 * record. Method: each machine is a network namespace, a producer pushes all the time, and all packets are recorded.
 */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { root } from "../fixtures/manual/manual_blocks.ts";
import {
  denoRun,
  type Machine,
  Machines,
  machinesMissing,
  startQuiet,
} from "../fixtures/net/machines.ts";
import {
  installPython,
  mailSink,
  wetTransform,
} from "../fixtures/net/manual_services.ts";
import { NumbersLoad, numbersPeer } from "../fixtures/net/numbers_load.ts";
import type { Job } from "../fixtures/process/shell.ts";
import { testOrSkip } from "../fixtures/process/test_or_skip.ts";
import {
  packageOf,
  releaseMissing,
} from "../fixtures/releases/released_source.ts";
import { python } from "../fixtures/servers/grpc_python.ts";
import { oldDeno, oldDenoMissing } from "../fixtures/servers/old_deno.ts";
import { until } from "../fixtures/time/until.ts";

const release = "edf80b90a";
const pipeline = `id: numbers
enabled: true
stages:
  - { id: in, source: numbers }
  - { id: wet, transform: wet }
  - { id: mail, sink: mail }
  - { id: store, sink: store }
edges: [in -> wet -> mail, wet -> store]
`;
const oldOptions = `address: "0.0.0.0:50051",
  register: {
    connect: { bearerToken: Deno.readTextFileSync("token").trim(), tls: { caFile: "ca.pem" } },`;

function waiver(): Record<string, string> {
  const [, name, value] = /routers and sidecars with\s`(\w+)=(\w+)`/
    .exec(Deno.readTextFileSync(`${root}docs/tasks/upgrade.md`))!;
  return { [name!]: value! };
}

/** The command that runs a file of the release with its own Deno. The namespaces cannot download its packages. */
async function releasedRun(source: string): Promise<string> {
  const { path, env } = oldDeno("2.9.6");
  const config = ["--config", `${source}deno.json`];
  const installed = await new Deno.Command(path, {
    args: ["install", "--quiet", ...config],
    env,
  }).output();
  assert(installed.success, new TextDecoder().decode(installed.stderr));
  const variables = Object.entries(env!).map((pair) => pair.join("="));
  return ["env", ...variables, path, "run -A --quiet --no-check", ...config]
    .join(" ");
}

testOrSkip(
  machinesMissing ?? python.missing ?? oldDenoMissing ??
    await releaseMissing(release),
  "the upgrade's steps bring services to TLS under load",
  async () => {
    const source = await packageOf(release);
    const oldRun = await releasedRun(source);
    const old = `${oldRun} ${source}clients/ctl/conveyor.ts`;
    await using machines = await Machines.start();
    const packets = await machines.record();
    const [own, pod, kit, snake, ...hosts] = await Array.fromAsync(
      [9, 4, 5, 6, 1, 2, 3],
      (number) => machines.add(number),
    );
    const copy = (folder: string, targets: Machine[]) =>
      own.output(
        targets.map(({ address }) =>
          `cp -rT access/${folder} ../${address}/access`
        ).join("\n"),
      );
    await own.output(`${old} access init
      ${old} token create numbers --role source > source.token
      ${old} token create mine --role service > token
      cp access/operator/ca.pem .
      cp token ca.pem ../10.0.0.5; cp token ca.pem ../10.0.0.6`);
    await copy("routers", hosts);
    await copy("sidecars", [pod]);

    const founders = hosts.map(({ address }) => `${address}:50052`);
    const all = hosts.map(({ address }) => `https://${address}:50051`);
    const env = { CONVEYOR_ROUTER: all.join(), CONVEYOR_TIMEOUT_MS: "60000" };
    const jobs = new Map<Machine, Job>();
    const start = async (machine: Machine, command: string, variables = {}) => {
      const words = machine === pod
        ? `sidecar --sidecar-id pod --cluster-endpoint ${all} --local-services store=sink@127.0.0.1:50061`
        : `serve --founders ${founders} --advertise-addr ${machine.address}:50052`;
      jobs.set(
        machine,
        await machine.start(`${command} ${words}`, " is ready", variables),
      );
    };
    await Promise.all(hosts.map((host) => start(host, old)));
    const store = await pod.start(`${numbersPeer} sink`, "ready");
    await start(pod, old);
    const mailProgram = await mailSink(), wetProgram = await wetTransform();
    kit.write("mail.js", mailProgram.replace("register: {", oldOptions));
    const oldMail = await startQuiet(kit, `${denoRun} mail.js`);
    await installPython(snake);
    snake.write(
      "wet.py",
      wetProgram.replace("listen(server, ", "server.add_insecure_port(")
        .replace("use_tls = True", "use_tls = False").replaceAll("access/", ""),
    );
    const oldWet = await startQuiet(snake, `${python.bin}/python wet.py`);
    own.write("numbers.yaml", pipeline);
    await own.output(`${old} apply -f numbers.yaml`, env);
    const load = await NumbersLoad.start(own, `${all} 1 source.token ca.pem`);
    await load.moves();
    assert(packets().includes("salary"));

    for (const machine of [pod, ...hosts]) {
      await jobs.get(machine)!.end("SIGTERM");
    }
    await Promise.all(hosts.map((host) => start(host, "conveyor", waiver())));
    await start(pod, "conveyor", waiver());
    await load.moves();
    assertMatch(await own.output("conveyor services", env), / no$/m);

    await own.output("conveyor access renew");
    await copy("routers", hosts);
    await copy("sidecars", [pod]);
    await until(() =>
      hosts.every((host) => /tokens reloaded/i.test(jobs.get(host)!.output()))
    );

    await copy("services", [kit, snake]);
    await oldMail.end("SIGTERM");
    const mail = await startQuiet(kit, `${denoRun} mail.js`);
    await load.moves();
    await oldWet.end("SIGTERM");
    snake.write("wet.py", wetProgram);
    await startQuiet(snake, `${python.bin}/python wet.py`);
    await load.moves();

    const services = await own.output("conveyor services", env);
    assertEquals(
      services.match(/ (yes|no)$/gm),
      [" yes", " yes", " yes"],
      services,
    );
    const before = packets().length;
    for (const machine of [...hosts, pod]) {
      await jobs.get(machine)!.end("SIGTERM");
      await start(machine, "conveyor");
      await load.moves();
    }
    await load.finish(() => oldMail.output() + mail.output());
    await load.finish(store.output);
    const seen = packets().slice(before);
    assert(seen.length > 100_000);
    assert(!seen.includes("salary"));
  },
);
