/**
 * Goal: the first steps in docs/ work as written. Method: they run in their own
 * processes. Only the ports are changed, so that another router on this machine does not interfere.
 */
import { assertEquals, assertStringIncludes } from "@std/assert";
import denoJson from "../../../deno.json" with { type: "json" };
import { SourceClient } from "@conveyor/grpc";
import {
  blockUnder,
  clone,
  root,
  withCommand,
} from "../../fixtures/manual/manual_blocks.ts";
import { freePorts } from "../../fixtures/process/free_ports.ts";
import {
  type Ended,
  ServerProcess,
} from "../../fixtures/process/server_process.ts";

/** Runs the commands under a heading in a clone, then `more`. Returns what they print. */
async function walkThrough(
  page: string,
  heading: string,
  more: string,
): Promise<Ended> {
  const [grpc, http, service] = freePorts(3);
  const commands = `${await blockUnder(page, heading)}\n${more}`
    .replaceAll("127.0.0.1:50061", `127.0.0.1:${service}`)
    .replaceAll("127.0.0.1:50051", `127.0.0.1:${grpc}`)
    .replaceAll("127.0.0.1:9464", `127.0.0.1:${http}`);
  const folder = await clone();
  const output = await new Deno.Command("bash", {
    args: [
      "-ec",
      `trap 'kill $(jobs -p); wait || true' EXIT\n${commands}`,
    ],
    cwd: folder,
    env: {
      ...withCommand,
      CONVEYOR_LISTEN_ADDR: `127.0.0.1:${grpc}`,
      CONVEYOR_HTTP_ADDR: `127.0.0.1:${http}`,
      CONVEYOR_ROUTER: `http://127.0.0.1:${grpc}`,
      NO_COLOR: "1",
    },
  }).output();
  await Deno.remove(folder, { recursive: true });
  const stderr = new TextDecoder().decode(output.stderr);
  assertEquals(output.code, 0, stderr);
  return { code: 0, stdout: new TextDecoder().decode(output.stdout), stderr };
}

Deno.test("the pipeline with services works as written, and its source continues when it runs again", async () => {
  const { stdout } = await walkThrough(
    "docs/tasks/services.md",
    "A pipeline with services",
    "deno run -A push.ts",
  );
  assertEquals(stdout.trim().split("\n").sort(), [
    ...Array(4).fill("Accepted"),
    ...Array(2).fill("on the wall: good bye"),
    ...Array(2).fill("on the wall: hello"),
    'pipeline "wall" created',
  ]);
});

Deno.test("the library's application pushes, serves and tests as written", async () => {
  const page = "docs/tasks/library.md";
  const save = async (file: string, heading: string, language: string) =>
    `cat > ${file} <<'END'\n${await blockUnder(page, heading, language)}END\n`;
  const steps = await Promise.all([
    save("push.ts", "Push", "ts"),
    save("tax.ts", "Serve", "ts"),
    save("serve.ts", "Serve", "ts ignore"),
    save("tax.test.ts", "Test", "ts ignore"),
    blockUnder(page, "Serve"),
    blockUnder(page, "Test"),
  ]);
  const { stdout } = await walkThrough(page, "Install", steps.join(""));
  assertStringIncludes(stdout, '{"total":10,"tax":2}\n');
  assertStringIncludes(stdout, "1 passed");
});

Deno.test("a Deno project can link to the sources of the package", async () => {
  const specifier = `jsr:@conveyor/grpc@${denoJson.version}`;
  const manifest = {
    imports: { "@conveyor/grpc": specifier },
    unstable: ["kv"],
  };
  // With these packages, and with versions from the lock, no registry is asked: it may not answer.
  const offline = ["std_cli", "std_log", "std_assert"]
    .map((name) => `${root}lib/base/offline/${name}`);
  const folder = await Deno.makeTempDir();
  const { workspace, ...locked } = JSON.parse(
    await Deno.readTextFile(`${root}deno.lock`),
  );
  await Deno.writeTextFile(
    `${folder}/deno.lock`,
    JSON.stringify({
      ...locked,
      workspace: {
        dependencies: [specifier],
        links: {
          ...workspace.links,
          [specifier]: {
            dependencies: workspace.dependencies,
          },
        },
      },
    }),
  );
  await Deno.writeTextFile(
    `${folder}/deno.json`,
    JSON.stringify({ ...manifest, links: [root, ...offline] }),
  );
  await Deno.writeTextFile(
    `${folder}/main.ts`,
    await blockUnder("docs/tasks/library.md", "Convert a file", "ts"),
  );
  await Deno.writeTextFile(`${folder}/orders.csv`, "id\n7\n");
  const { code, stdout, stderr } = await new Deno.Command(Deno.execPath(), {
    args: ["run", "-A", "--quiet", "--cached-only", "main.ts"],
    cwd: folder,
  }).output();
  assertEquals(code, 0, new TextDecoder().decode(stderr));
  assertEquals(new TextDecoder().decode(stdout), "1\n");
  await Deno.remove(folder, { recursive: true });
});

Deno.test("a function runs with the named permissions for functions", async () => {
  const cwd = await clone();
  try {
    await Deno.mkdir(`${cwd}/pipelines`);
    await Deno.writeTextFile(
      `${cwd}/pipelines/greetings.yaml`,
      `id: greetings
enabled: true
stages:
  - { id: people, source: people }
  - { id: shout, function: "export default (it) => ({ ...it, text: it.text.toUpperCase() });" }
  - { id: wall, connector: log }
edges: [people -> shout -> wall]`,
    );
    await using router = new ServerProcess(
      ["pipelines", "--listen-addr", "127.0.0.1:0", "--http-addr", "off"],
      { deno: ["-P=functions"], package: `${cwd}/` },
    );
    await using people = await SourceClient.connect(
      await router.url(),
      "people",
    );
    await people.push([{ payload: new TextEncoder().encode("hello") }]);
    await router.line("payload=HELLO");
  } finally {
    await Deno.remove(cwd, { recursive: true });
  }
});
