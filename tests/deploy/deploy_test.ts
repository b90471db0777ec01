/** What the files in `docs/deploy/` say about a running router is true. */
import { hash } from "node:crypto";
import { assert, assertEquals } from "@std/assert";
import { RouterServer } from "@conveyor/grpc";
import { checkout } from "../../lib/pack/package_files.ts";
import { ctl } from "../fixtures/process/ctl.ts";
import { freePorts } from "../fixtures/process/free_ports.ts";
import { inFolder } from "../fixtures/process/in_folder.ts";
import { Shell } from "../fixtures/process/shell.ts";
import { until } from "../fixtures/time/until.ts";
import { all, file } from "./deployment_files.ts";

const root = new URL("../../", import.meta.url);
Deno.test("The router has all metrics and paths of the deployment files, and the manual lists its metrics", async () => {
  await inFolder(async (dataDir) => {
    const token = crypto.randomUUID();
    await using router = new RouterServer({
      grpcAddr: "127.0.0.1:0",
      httpAddr: "127.0.0.1:0",
      dataDir,
      settings: {
        access: { tokens: `operator sha256:${hash("sha256", token)}` },
      },
    });
    const { grpc, http } = await router.start();
    const env = {
      CONVEYOR_ROUTER: `http://${grpc}`,
      CONVEYOR_BEARER_TOKEN: `${token}\n`, // as in a Secret that was made from a file
    };
    const pipeline = `${dataDir}/ticks.yaml`;
    await Deno.writeTextFile(
      pipeline,
      `id: ticks
enabled: true
stages: [{ id: clock, connector: generate }, { id: wall, connector: { log: { level: debug } } }]
edges: [clock -> wall]`,
    );
    const applied = await ctl(["apply", "-f", pipeline], { env });
    assertEquals(applied.code, 0, applied.stderr);
    const get = async (path: string): Promise<string> => {
      const response = await fetch(`http://${http}${path}`, {
        headers: path === "/metrics"
          ? { authorization: `Bearer ${token}` }
          : {},
      });
      const text = await response.text();
      assertEquals(response.status, 200, `${path}: ${text}`);
      return text;
    };
    const written = /^conveyor_stage_records_total\{.*stage="wall"\} [1-9]/m;
    await until(async () => written.test(await get("/metrics")));

    const metrics = new Set(all(/^(?:# HELP )?(\w+)/gm, await get("/metrics")));
    const named = [file("alerts.yaml"), file("dashboard.json")].flatMap((
      text,
    ) => all(/\b((?:conveyor|process)_\w+)/g, text));
    assert(named.length > 0);
    assertEquals(named.filter((name) => !metrics.has(name)), []);
    const manual = Deno.readTextFileSync(
      new URL("docs/reference/metrics.md", root),
    );
    const listed = all(/^\| `conveyor_(\w+)`/gm, manual);
    const ofRouter = all(/^# HELP conveyor_(\w+)/gm, await get("/metrics"));
    assertEquals(
      [...new Set(listed).symmetricDifference(new Set(ofRouter))].sort(),
      [
        // These need a sidecar, traces, a repeat or a changed value.
        "calls",
        "pod_service_calls",
        "pod_service_healthy",
        "spans_dropped_total",
        "spans_exported_total",
        "stage_repeats_total",
        "stage_value_warnings_total",
      ],
    );
    const samples = (await get("/metrics"))
      .matchAll(/^(\w+?)(?:_bucket|_sum|_count)?(?:\{(.*)\})? /gm);
    for (const [, name, labels = ""] of samples) {
      const row = manual.split("\n").find((it) =>
        it.startsWith(`| \`${name}\``)
      );
      assertEquals(
        all(/`(\w+)`/g, row!.split("|")[2]!),
        all(/(\w+)="/g, labels).filter((label) => label !== "le"),
        name,
      );
    }
    const paths = [file("Dockerfile"), file("kubernetes.yaml")].flatMap((
      text,
    ) => all(/(?:path: |:9464)(\/\w+)/g, text));
    assertEquals(paths.length, 4);
    for (const path of paths) await get(path);
  });
});

Deno.test("A router runs functions with the unit's command, if Deno and its folder are links", () =>
  inFolder(async (machine) => {
    const [command] = all(/^ExecStart=(.+)$/gm, file("conveyor.service"));
    const [grpc, http] = freePorts(2);
    const env = { CONVEYOR_ROUTER: `http://127.0.0.1:${grpc}` };
    const shell = new Shell(checkout, {
      CONVEYOR_DATA_DIR: `${machine}/conveyor`,
      CONVEYOR_LISTEN_ADDR: `127.0.0.1:${grpc}`,
      CONVEYOR_HTTP_ADDR: `127.0.0.1:${http}`,
    });
    // With DynamicUser, the state directory is a link.
    await shell.output(`cd ${machine}
      mkdir -p private/conveyor
      ln -s private/conveyor conveyor
      ln -s ${Deno.execPath()} deno
      cat > same.yaml <<END
id: same
stages: [{ id: in, source: in }, { id: same, function: "export default (r) => r" }, { id: out, connector: log }]
edges: [in -> same -> out]
END`);
    await using _router = await shell.start(
      command!.replace(/\/usr\/local\/bin|\/var\/lib/g, machine)
        .replace("--allow-net", "--allow-net=127.0.0.1"),
      "The router is ready",
    );
    const applied = await ctl(["apply", "-f", `${machine}/same.yaml`], { env });
    assertEquals(applied.code, 0, applied.stderr);
  }));
