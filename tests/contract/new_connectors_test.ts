/**
 * A new connector is one folder and one entry in the list. This test adds the two connectors of
 * `examples/` to a copy of the package as a contributor would, and changes nothing else there.
 */
import { cpSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { assertEquals, assertMatch, assertNotEquals } from "@std/assert";
import { postgresMissing } from "../fixtures/servers/postgres.ts";
import { TcpProxy } from "../fixtures/net/tcp_proxy.ts";
import { freePort } from "../fixtures/process/free_ports.ts";
import { inFolder } from "../fixtures/process/in_folder.ts";
import { testOrSkip } from "../fixtures/process/test_or_skip.ts";
import { HostedRouter } from "../fixtures/routers/hosted_router.ts";
import { until } from "../fixtures/time/until.ts";
import { Logbook } from "./examples/logbook_server.ts";

const root = fileURLToPath(new URL("../../", import.meta.url));
const names = ["logbook", "jsondb"];

testOrSkip(
  postgresMissing,
  "a package with two new connectors",
  (t) =>
    inFolder(async (copy) => {
      cpSync(root, copy, {
        recursive: true,
        filter: (path) =>
          !/^(\.git|dist|node_modules)$/.test(path.slice(root.length)),
      });
      for (const name of names) addConnector(copy, name);

      await t.step("keeps the rules of the tree", async () => {
        await runDeno(
          copy,
          "test",
          "tests/architecture_test.ts",
          "tests/contract/connectors_test.ts",
        );
      });
      await t.step("passes the acceptance suite", async () => {
        const runs = names.map((name) =>
          runDeno(copy, "test", `tests/contract/connectors/${name}_test.ts`)
        );
        await Promise.allSettled(runs);
        for (const run of runs) {
          assertMatch(await run, /^ok \| 1 passed \(\d\d+ steps\)/m);
        }
      });

      await using router = await HostedRouter.start({ package: `${copy}/` });
      await t.step(
        "refuses a loop and a wrong edge by their facts",
        () => assertChecks(router),
      );
      await t.step(
        "shows the lag, and the cursor in words",
        () => assertProgress(router),
      );
    }),
);

/** Adds the folder, the entry with its import, and the subject. */
function addConnector(copy: string, name: string): void {
  const builtin = `${copy}/lib/connectors`;
  cpSync(`${copy}/tests/examples/${name}`, `${builtin}/${name}`, {
    recursive: true,
  });
  const list = Deno.readTextFileSync(`${builtin}/connectors.ts`);
  Deno.writeTextFileSync(
    `${builtin}/connectors.ts`,
    `import { ${name} } from "./${name}/definition.ts";\n` +
      list.replace(/^export const connectors\b.*\[\n/m, `$&  ${name},\n`),
  );
  cpSync(
    `${copy}/tests/contract/examples/${name}_subject.ts`,
    `${copy}/tests/contract/connectors/${name}_test.ts`,
  );
}

/** Runs test files in the copy, and returns their output. */
async function runDeno(
  copy: string,
  tool: "run" | "test",
  ...files: readonly string[]
): Promise<string> {
  const { code, stdout, stderr } = await new Deno.Command(Deno.execPath(), {
    args: [tool, "-A", "--quiet", "--no-check", ...files],
    cwd: copy,
    env: { NO_COLOR: "1" },
  }).output();
  const output = [stdout, stderr].map((bytes) =>
    new TextDecoder().decode(bytes)
  ).join("");
  assertEquals(code, 0, output);
  return output;
}

function pipelineOf(from: object, to: object): string {
  return JSON.stringify({
    id: "p",
    enabled: true,
    stages: [{ id: "in", connector: from }, { id: "out", connector: to }],
    edges: ["in -> out"],
  });
}

async function assertChecks(router: HostedRouter): Promise<void> {
  await using server = new Logbook("orders");
  const at = (host: string) => ({
    logbook: { url: `http://${host}:${server.port}`, name: "orders" },
  });
  const logbook = at("127.0.0.1");
  const refusal = async (from: object, to: object) => {
    const { code, stderr } = await router.tryApply(pipelineOf(from, to));
    assertNotEquals(code, 0, stderr);
    return stderr;
  };
  assertMatch(
    await refusal(logbook, at("localhost")),
    /writes into its own source "in".*choose another "name" than "orders"/,
  );
  assertMatch(
    await refusal(logbook, { jsondb: { folder: router.folder, mirror: true } }),
    /must be a .* source with existing_rows: true, because it leads to the mirror/,
  );
  assertMatch(
    await router.apply(
      pipelineOf(logbook, { otlp: { url: `http://127.0.0.1:${freePort()}` } }),
    ),
    /needs OTLP.*but the source "in" can give other JSON or text/,
  );
  assertEquals((await router.ctl("delete", "p", "--force")).code, 0);
}

/** Three entries are settled. Four more wait, because the sink's server is away. */
async function assertProgress(router: HostedRouter): Promise<void> {
  await using from = new Logbook("from");
  await using to = new Logbook("to");
  await using network = new TcpProxy(to.port);
  const shows = async (words: RegExp, ...args: string[]) => {
    let output = "";
    await until(async () =>
      words.test(output = (await router.ctl(...args)).stdout)
    )
      .catch(() => assertMatch(output, words));
  };
  from.append(["a", "b", "c"]);
  await router.apply(pipelineOf(
    { logbook: { url: `http://127.0.0.1:${from.port}`, name: "from" } },
    { logbook: { url: network.url, name: "to" } },
  ));
  await shows(/after entry 3/, "offsets", "p/in");
  network.kill();
  from.append(["d", "e", "f", "g"]);
  await shows(/LAG[^]* 4 entries/, "status", "p");
  network.restart();
  await shows(/after entry 7/, "offsets", "p/in");
  assertEquals(to.entries, from.entries);
}
