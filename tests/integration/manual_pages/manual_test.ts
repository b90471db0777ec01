/**
 * Goal: the pipelines and operator commands in docs/ work as written. Method: they run in their own
 * processes. Only the ports are changed, so that another router on this machine does not interfere.
 */
import { assert, assertEquals } from "@std/assert";
import { AdminClient, RouterServer, SourceClient } from "@conveyor/grpc";
import { serveSink } from "@conveyor/grpc/connector";
import {
  blockUnder,
  clone,
  root,
  withCommand,
} from "../../fixtures/manual/manual_blocks.ts";
import { freePorts } from "../../fixtures/process/free_ports.ts";
import { Shell } from "../../fixtures/process/shell.ts";
import { signalled } from "../../fixtures/process/signalled.ts";
import {
  line,
  numbers,
  RouterSetup,
} from "../../fixtures/routers/router_setup.ts";

Deno.test("a router runs with the permissions in the manual", async () => {
  const [grpc, http] = freePorts(2);
  const folder = await Deno.makeTempDir();
  // Free ports replace the defaults, and loopback the host of the services.
  const command =
    (await blockUnder("docs/reference/operations.md", "Permissions"))
      .replace(
        "127.0.0.1:50051,127.0.0.1:9464",
        `127.0.0.1:${grpc},127.0.0.1:${http}`,
      )
      .replace("10.0.0.7", "127.0.0.1")
      .replaceAll("/srv/conveyor", folder)
      .trimEnd();
  assert(!command.includes("allow-net "), command);
  const shell = new Deno.Command("bash", {
    args: [
      "-ec",
      `exec ${command} -l 127.0.0.1:${grpc} --http-addr 127.0.0.1:${http}`,
    ],
    cwd: root,
    stdin: "null",
    stdout: "null",
    stderr: "null",
  }).spawn();
  const router = `http://127.0.0.1:${grpc}`;
  const stored: string[] = [];
  {
    await using _sink = await serveSink(
      ({ payload }) => void stored.push(new TextDecoder().decode(payload)),
      {
        address: "127.0.0.1:0",
        signals: false,
        register: {
          router,
          service: { serviceId: "store-1", name: "store" },
          connect: { connectTimeoutMs: 20_000 },
        },
      },
    );
    await using admin = await AdminClient.connect(router);
    await admin.createPipeline(line("store"));
    await using source = await SourceClient.connect(router, "numbers");
    await source.push(numbers(3));
    const ready = await fetch(`http://127.0.0.1:${http}/readyz`);
    assertEquals(await ready.text(), "ready\n");
  }
  assertEquals(stored.sort(), ["1", "2", "3"]);
  shell.kill("SIGTERM");
  assertEquals((await shell.status).code, 0);
  await Deno.remove(folder, { recursive: true });
});

Deno.test("the stage and the edges in the manual are valid parts of a pipeline", async () => {
  await using setup = await RouterSetup.start();
  const folder = await clone();
  await Deno.writeTextFile(
    `${folder}/pipeline.ts`,
    `${await blockUnder("docs/reference/pipelines.md", "In a program", "ts")}
     import { AdminClient } from "@conveyor/grpc";
     await using admin = await AdminClient.connect(${
       JSON.stringify(setup.url)
     });
     const sinks = edges.map(({ toStage }) => toStage!);
     await admin.createPipeline({
       id: "shown",
       stages: [
         { id: "in", stageType: StageType.Source, serviceSelector: { serviceName: "in" } },
         enrich,
         ...sinks.map((id) => ({ id, stageType: StageType.Sink, serviceSelector: { serviceName: id } })),
       ],
       edges: [{ fromStage: "in", toStage: enrich.id! }, ...edges],
     });`,
  );
  const { code, stderr } = await new Deno.Command(Deno.execPath(), {
    args: ["run", "-A", "--quiet", "--check", "pipeline.ts"],
    cwd: folder,
  }).output();
  assertEquals(code, 0, new TextDecoder().decode(stderr));
  const shown = await (await setup.admin()).getPipeline("shown");
  assertEquals(shown?.config.edges.length, 2);
  await Deno.remove(folder, { recursive: true });
});

/** Runs a command until its log contains a line, and then ends it. */
async function runUntil(
  line: string,
  command: string,
  env: { readonly [variable: string]: string },
): Promise<void> {
  const process = new Deno.Command("bash", {
    args: ["-c", command],
    cwd: root,
    env: { ...withCommand, ...env },
    stdin: "null",
    stdout: "null",
    stderr: "piped",
  }).spawn();
  let said = "";
  for await (
    const text of process.stderr.pipeThrough(new TextDecoderStream())
  ) {
    const wasThere = said.includes(line);
    said += text;
    if (!wasThere && said.includes(line)) signalled(process, "SIGTERM");
  }
  assertEquals((await process.status).code, 0, said);
  assert(said.includes(line), said);
}

Deno.test("a second router joins with the command in the manual", async () => {
  const [first, second, grpc] = freePorts(3);
  const dataDir = await Deno.makeTempDir();
  const block = await blockUnder("docs/reference/cluster.md", "Fixed members");
  const join = block.split("\n").find((line) => line.includes("--join"))!;
  {
    await using router = new RouterServer({
      grpcAddr: "127.0.0.1:0",
      raftAddr: `127.0.0.1:${first}`,
      httpAddr: "",
      dataDir: `${dataDir}/1`,
    });
    const started = await router.start();
    await runUntil(
      "Node has its vote",
      join.replace("10.0.0.1:50051", started.grpc)
        .replace("10.0.0.4:50052", `127.0.0.1:${second}`),
      {
        CONVEYOR_LISTEN_ADDR: `127.0.0.1:${grpc}`,
        CONVEYOR_RAFT_ADDR: `127.0.0.1:${second}`,
        CONVEYOR_HTTP_ADDR: "off",
        CONVEYOR_DATA_DIR: `${dataDir}/2`,
      },
    );
  }
  await Deno.remove(dataDir, { recursive: true });
});

Deno.test("a sidecar registers with the command in the manual", async () => {
  await using setup = await RouterSetup.start();
  const [grpc, service] = freePorts(2);
  const start = await blockUnder("docs/tasks/sidecar.md", "Settings");
  await runUntil(
    "The sidecar is ready",
    start.replace(/CLUSTER_ENDPOINT=\S+/, `CLUSTER_ENDPOINT=${setup.url}`)
      .replaceAll(/\b500\d\d\b/g, `${service}`),
    {
      CONVEYOR_LISTEN_HOST: "127.0.0.1",
      POD_IP: "127.0.0.1",
      GRPC_PORT: `${grpc}`,
    },
  );
});

Deno.test("the pipeline in a pod works as written, and its source continues when it runs again", async () => {
  const usual = ["50051", "9091", "50061"];
  const ports = freePorts(usual.length);
  const commands =
    (await blockUnder("docs/tasks/sidecar.md", "Run a pipeline in a pod"))
      .replace(
        new RegExp(usual.join("|"), "g"),
        (port) => `${ports[usual.indexOf(port)]}`,
      );
  const folder = await clone();
  const printed = await new Shell(folder, {
    ...withCommand,
    CONVEYOR_LISTEN_ADDR: `127.0.0.1:${ports[0]}`,
    // The sidecar reads this variable too, so a port would be taken twice.
    CONVEYOR_HTTP_ADDR: "off",
    CONVEYOR_ROUTER: `http://127.0.0.1:${ports[0]}`,
  }).output(
    `trap 'kill -9 $(jobs -p)' EXIT\n${commands}\ndeno run -A pod.ts`,
  );
  await Deno.remove(folder, { recursive: true });
  assertEquals(printed.match(/on the wall: hello/g)?.length, 2);
});
