/**
 * Goal: with its defaults, no program and no deployment file answers another machine, except for health probes.
 * Method: each runs in a network namespace, with its file's command, variables and Secrets. Another namespace calls each
 * method and route at each port that listens.
 */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { parse, parseAllDocuments } from "yaml";
import { helmMissing } from "../fixtures/servers/helm.ts";
import { root } from "../fixtures/manual/manual_blocks.ts";
import {
  denoRun,
  type Machine,
  Machines,
  machinesMissing,
} from "../fixtures/net/machines.ts";
import { testOrSkip } from "../fixtures/process/test_or_skip.ts";
import { all, file } from "./deployment_files.ts";
import {
  mounted,
  render,
  type Secrets,
  type Texts,
  variablesOf,
} from "./rendered_chart.ts";

const ready = " is ready";
const health = ["Check", "List", "Watch"].map((name) =>
  `https /grpc.health.v1.Health/${name}`
);
const probes = ["https GET /healthz", "https GET /readyz"];
const closedRouter = { 50051: health, 9464: probes };
const closedSidecar = { 9091: health, 9464: probes };

/** Fails unless the machine listens on just these ports, and each gives the stranger just these answers. */
async function assertAnswers(
  stranger: Machine,
  machine: Machine,
  expected: Record<number, string[]>,
): Promise<void> {
  const ports = new Set(
    (await machine.listeners()).map((each) => each.split(":").at(-1)),
  );
  const addresses = [...ports].map((port) => `${machine.address}:${port}`);
  const printed = await stranger.output(
    `${denoRun} --unsafely-ignore-certificate-errors ${root}tests/deploy/stranger.ts ${
      addresses.join(" ")
    }`,
  );
  assertEquals(
    JSON.parse(printed.replaceAll(`${machine.address}:`, "")),
    expected,
  );
}

/** Asks as kubelet does, which verifies no certificate. */
async function assertProbesPass(kubelet: Machine, pod: Machine, container) {
  const urls = ["startup", "liveness", "readiness"].map((kind) => {
    const { scheme = "HTTP", path } = container[`${kind}Probe`].httpGet;
    return `${scheme}://${pod.address}:9464${path}`;
  });
  await kubelet.output(
    `deno eval --unsafely-ignore-certificate-errors 'for (const url of Deno.args) if (!(await fetch(url)).ok) Deno.exit(1)' ${
      urls.join(" ")
    }`,
  );
}

/** The folder of the machine stands for the root and the working folder of the container. */
function inContainer(machine: Machine, text: string): string {
  return text.replace(
    /(?<![\w/.])\/(data|access|tokens|tls)\b/g,
    `${machine.folder}/volumes/$1`,
  )
    .replace(/(?<=\s)[\w/]+\.ts\b/, `${root}$&`);
}

async function image(machine: Machine, variables: Texts = {}) {
  const dockerfile = file("Dockerfile");
  const [link] = all(/&& (ln .+)$/gm, dockerfile);
  await machine.output(
    inContainer(machine, `mkdir -p /data; test -L access || ${link}`),
  );
  const own = all(/^ENV (.+)$/gm, dockerfile).map((each) =>
    each.split(/=(.*)/)
  );
  const env = Object.fromEntries(
    [...own, ...Object.entries(variables)].map((
      [name, value],
    ) => [name, inContainer(machine, value!)]),
  );
  const words = JSON.parse(all(/^CMD (.+)$/gm, dockerfile)[0]!);
  return { command: inContainer(machine, `deno ${words.join(" ")}`), env };
}

/** Writes the volumes of a container. The one router is the only founder, and the Service for clients. */
function container(
  machine: Machine,
  pod,
  spec,
  secrets: Secrets,
  router: Machine = machine,
) {
  for (
    const { name, mountPath } of spec.volumeMounts.filter(({ name }) =>
      name !== "tmp"
    )
  ) {
    const folder = `volumes${mountPath}`;
    Deno.mkdirSync(`${machine.folder}/${folder}`, { recursive: true });
    for (const [path, text] of Object.entries(mounted(pod, name, secrets))) {
      machine.write(`${folder}/${path}`, text);
    }
  }
  const variables = variablesOf(spec, secrets, {
    POD_NAME: `pod-${machine.address}`,
    POD_IP: machine.address,
  });
  for (const [name, value] of Object.entries(variables)) {
    const isMember = /_(FOUNDERS|ADVERTISE_ADDR)$/.test(name);
    variables[name] = isMember
      ? `${router.address}:50052`
      : value.replace("conveyor-clients", router.address);
  }
  return image(machine, variables);
}

function test(
  name: string,
  work: (machines: Machines, stranger: Machine) => Promise<void>,
  missing?: string,
): void {
  testOrSkip(machinesMissing ?? missing, name, async () => {
    await using machines = await Machines.start();
    await work(machines, await machines.add(99));
  });
}

const program = (text: string) =>
  `deno eval --config ${root}deno.json '${text}; console.log("it is ready")'`;

test(
  "each program and the unit listen on loopback",
  async (machines, stranger) => {
    const [unit] = all(/^ExecStart=(.+)$/gm, file("conveyor.service"));
    const router = { 50051: [], 9464: [] };
    const starts = [
      [router, `deno run -A ${root}server.ts`],
      [
        { ...router, 9091: [] },
        "conveyor serve",
        "conveyor sidecar --sidecar-id pod",
      ],
      [
        router,
        program(
          `import { RouterServer } from "${root}mod.ts"; await new RouterServer().start()`,
        ),
      ],
      [
        { 50051: [] },
        program(
          `import { serveSink } from "${root}lib/sdk/mod.ts"; await serveSink(() => {})`,
        ),
      ],
      [
        router,
        unit!.replaceAll("/usr/local/bin/deno", Deno.execPath()).replace(
          "/var/lib/conveyor",
          ".",
        ).replace("server.ts", `${root}$&`),
      ],
    ] as const;
    for (const [at, [ports, ...commands]] of starts.entries()) {
      const machine = await machines.add(at + 1);
      for (const command of commands) await machine.start(command, ready);
      const loopback = Object.keys(ports).flatMap((
        port,
      ) => [`127.0.0.1:${port}`, `[::1]:${port}`]);
      assertEquals(await machine.listeners(), loopback.sort());
      await assertAnswers(stranger, machine, ports);
    }
  },
);

test(
  "the permissions of deno.json suffice, without and with an access folder",
  async (machines, stranger) => {
    const machine = await machines.add(1);
    await machine.output(
      `cp -r ${root}{deno.json,deno.lock,package.json,mod.ts,server.ts,lib,clients,proto} .`,
    );
    const open = await machine.start("deno run -P server.ts", ready);
    assertEquals((await machine.listeners()).length, 4);
    await machine.output("conveyor nodes; conveyor access init");
    await open.end("SIGTERM");
    await machine.start("deno run -P server.ts --connector-dirs .", ready);
    machine.write(
      "leak.yaml",
      "id: leak\nstages: [{ id: in, connector: { file: { path: access/operator/ca-key.pem, format: text } } }, { id: out, connector: log }]\nedges: [in -> out]",
    );
    assertStringIncludes(
      (await machine.run("conveyor apply -f leak.yaml")).stderr,
      "tokens or keys",
    );
    await assertAnswers(stranger, machine, closedRouter);
  },
);

test(
  "the image of compose.yaml makes its own tokens, but only alone and in an empty volume",
  async (machines, stranger) => {
    const { router, pipeline } = parse(file("compose.yaml")).services;
    const machine = await machines.add(1);
    const { command, env } = await image(machine, router.environment);
    const refusal = async (variables: Texts = {}): Promise<void> => {
      const { code, stderr } = await machine.run(command, {
        ...env,
        ...variables,
      });
      assertEquals(code, 64, stderr);
      assertStringIncludes(stderr, 'Run "conveyor access init"');
    };
    await refusal({
      CONVEYOR_FOUNDERS: "10.0.0.1:50052",
      CONVEYOR_ADVERTISE_ADDR: "10.0.0.1:50052",
    });
    assertEquals(await machine.output("ls volumes/data"), "");
    const first = await machine.start(command, ready, env);
    await assertAnswers(stranger, machine, closedRouter);
    const check = JSON.parse(all(/^ +CMD (.+)$/gm, file("Dockerfile"))[0]!)
      .map((word) => `"${word}"`).join(" ");
    await machine.output(check);

    const applier = await machines.add(2);
    assertEquals(pipeline.volumes.at(-1), "data:/data:ro");
    await applier.output(
      `mkdir volumes; ln -s ${machine.folder}/volumes/data volumes/`,
    );
    const { env: others } = await image(applier, {
      CONVEYOR_ROUTER: pipeline.environment.CONVEYOR_ROUTER.replace(
        "router",
        machine.address,
      ),
    });
    applier.write(
      "ticks.yaml",
      "id: ticks\nstages: [{ id: in, connector: generate }, { id: out, connector: log }]\nedges: [in -> out]",
    );
    await applier.output(
      inContainer(applier, `deno ${pipeline.command}`),
      others,
    );

    await first.end("SIGTERM");
    await machine.output("rm -r volumes/data/access");
    await refusal();
    await machine.output("conveyor access init", env);
    await machine.start(command, ready, env);
    assertStringIncludes(await machine.output("conveyor list", env), "ticks");

    const waived = await machines.add(3);
    await waived.start(
      "conveyor serve --tokens disabled --tls disabled",
      ready,
    );
    await waived.output(check);
  },
);

test(
  "kubernetes.yaml is closed with the Secret that its head names",
  async (machines, stranger) => {
    const machine = await machines.add(1);
    const [step] = all(/^# +(conveyor access .+)$/gm, file("kubernetes.yaml"));
    const [, name, folder] = /create secret generic (\S+) --from-file=(\S+)/
      .exec(file("kubernetes.yaml"))!;
    await stranger.output(step!);
    const entries = Array.from(
      Deno.readDirSync(`${stranger.folder}/${folder}`),
      ({ name }) => [
        name,
        btoa(Deno.readTextFileSync(`${stranger.folder}/${folder}/${name}`)),
      ],
    );
    const pod =
      parseAllDocuments(file("kubernetes.yaml")).at(-1)!.toJS().spec.template
        .spec;
    const { command, env } = await container(machine, pod, pod.containers[0], {
      [name!]: { data: Object.fromEntries(entries) },
    });
    await machine.start(command, ready, env);
    await machine.output("conveyor nodes", env);
    await assertProbesPass(stranger, machine, pod.containers[0]);
    await assertAnswers(stranger, machine, { ...closedRouter, 50052: [] });
  },
);

test(
  "the chart and the pods with a sidecar are closed, and work together",
  async (machines, stranger) => {
    const { router: pod, secrets } = render({ tokens: { sidecar: true } });
    const router = await machines.add(1);
    const { command, env } = await container(
      router,
      pod,
      pod.containers[0],
      secrets,
    );
    const job = await router.start(command, ready, env);
    await assertAnswers(stranger, router, { ...closedRouter, 50052: [] });
    await assertProbesPass(stranger, router, pod.containers[0]);
    router.write(
      "numbers.yaml",
      "id: numbers\nenabled: true\nstages: [{ id: in, source: numbers }, { id: out, connector: log }]\nedges: [in -> out]",
    );
    await router.output("conveyor apply -f numbers.yaml", env);

    for (const [at, kind] of ["deployment", "job"].entries()) {
      const machine = await machines.add(at + 2);
      const { spec } = parse(file(`sidecar-${kind}.yaml`)).spec.template;
      const [sidecar] = spec.initContainers;
      const { env } = await container(machine, spec, sidecar, secrets, router);
      await machine.start(sidecar.args.join(" "), ready, env);
      await assertAnswers(stranger, machine, closedSidecar);
      await assertProbesPass(stranger, machine, sidecar);
      if (kind !== "job") continue;
      // The other container has a file system of its own.
      const [producer] = spec.containers, files = await machines.add(9);
      await machine.output(
        producer.args.at(-1),
        (await container(files, spec, producer, secrets)).env,
      );
    }
    const { output } = await job.end("SIGTERM");
    assertEquals(output.match(/\\?"n\\?":\d+/g)?.length, 200);
  },
  helmMissing,
);
