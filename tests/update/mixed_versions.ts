/**
 * Goal: routers, sidecars, services and sources work together in every mix of the last release and this
 * version. Method: each runs in its own process, the older ones from the source of the release. A source
 * pushes records through a transform to a sink, first through the router, then through the sidecar of their
 * pod.
 */
import { assertEquals } from "@std/assert";
import { dirname } from "node:path";
import { fileURLToPath } from "node:url";
import { AdminClient } from "@conveyor/grpc";
import { ServerProcess } from "../fixtures/process/server_process.ts";
import {
  lastRelease,
  packageOf,
} from "../fixtures/releases/released_source.ts";
import { line } from "../fixtures/routers/router_setup.ts";

const present = fileURLToPath(new URL("../../", import.meta.url));
const records = 1_000;
const peer = "tests/fixtures/releases/version_peer.ts";
/** Processes reach only this machine. */
const deno = [
  "--allow-net=127.0.0.1,localhost",
  ...["--allow-read", "--allow-write", "--allow-env", "--allow-sys"],
];

/** The folder of the package that each part runs from, ending with "/". */
interface Mix {
  readonly router: string;
  readonly sidecar: string;
  readonly programs: string;
}

async function run({ router, sidecar, programs }: Mix): Promise<void> {
  await using open = new AsyncDisposableStack();
  const dataDir = await Deno.makeTempDir();
  open.defer(() => Deno.remove(dataDir, { recursive: true }));
  const start = (
    home: string,
    script: string,
    args: readonly string[],
    env: Record<string, string> = {},
  ): ServerProcess =>
    open.use(new ServerProcess(args, { package: home, script, env, deno }));

  const url = await start(router, "server.ts", [
    ...["--listen-addr", "127.0.0.1:0", "--http-addr", "off"],
    ...["--data-dir", dataDir],
  ]).url();
  await using admin = await AdminClient.connect(url);
  await admin.createPipeline(line("transform", "sink"));
  const [transform, sink] = ["transform", "sink"].map((kind) =>
    start(programs, peer, [kind, url])
  ) as [ServerProcess, ServerProcess];
  await push(start(programs, peer, ["source", url, `${records}`]));
  await sink.line(`stored ${records}.`);

  const pod = await start(sidecar, "lib/cli/sidecar_main.ts", [], {
    SIDECAR_ID: "pod-1",
    POD_IP: "127.0.0.1",
    GRPC_PORT: "0",
    CONVEYOR_LISTEN_HOST: "127.0.0.1",
    CLUSTER_ENDPOINT: url,
    LOCAL_SERVICES: [
      "numbers=source",
      `transform=transform@${await addressOf(transform)}`,
      `sink=sink@${await addressOf(sink)}`,
    ].join(),
  }).url();
  const next = ["source", pod, `${records}`, `${records + 1}`, "sidecar"];
  await push(start(programs, peer, next));
  await sink.line(`stored ${2 * records}.`);
}

async function push(source: ServerProcess): Promise<void> {
  assertEquals(
    await source.line("pushed"),
    `pushed ${records}, 0 rejected`,
  );
  assertEquals(await source.ended(), 0);
}

async function addressOf(service: ServerProcess): Promise<string> {
  const said = await service.line("serves at");
  return said.slice("serves at ".length);
}

/** Runs all mixes of the two versions. Returns their names. */
export async function runMixes(): Promise<readonly string[]> {
  const released = await packageOf(lastRelease);
  await Deno.mkdir(dirname(`${released}${peer}`), { recursive: true });
  await Deno.copyFile(`${present}${peer}`, `${released}${peer}`);
  const names: string[] = [];
  for (let mix = 1; mix < 7; mix++) {
    const home = (bit: number): string => mix & bit ? released : present;
    const parts = { router: home(1), sidecar: home(2), programs: home(4) };
    const older = Object.entries(parts)
      .filter(([, home]) => home === released).map(([part]) => part);
    try {
      await run(parts);
    } catch (error) {
      throw new Error(`with an older ${older.join(" and ")}`, {
        cause: error,
      });
    }
    names.push(older.join(" and "));
  }
  return names;
}

if (import.meta.main) {
  for (const name of await runMixes()) {
    // deno-lint-ignore no-console -- it reports on the console
    console.log(`${2 * records} records passed; of the last release: ${name}`);
  }
}
