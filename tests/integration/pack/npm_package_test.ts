/**
 * The npm package as users get it: installed from its tarball into an empty folder, with an empty
 * HOME. With the argument `git`, it is installed from the last commit instead. These tests need
 * npm's registry.
 */
import {
  assert,
  assertEquals,
  assertMatch,
  assertStringIncludes,
  fail,
} from "@std/assert";
import { builtins } from "../../../lib/connectors/connectors.ts";
import { moves } from "../../../lib/connectors/cutovers.ts";
import { zstdFrame } from "../../../lib/connectors/shared/formats/zstd.ts";
import { rowsXml, workbookOf } from "../../fixtures/formats/zips.ts";
import { serveTransform } from "../../../lib/sdk/mod.ts";
import { checkout } from "../../../lib/pack/package_files.ts";
import { pageFiles } from "../../../lib/router/dashboard/page_files.ts";
import packageJson from "../../../package.json" with { type: "json" };
import { mysqlMissing, MySqlServer } from "../../fixtures/servers/mysql.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { blockUnder } from "../../fixtures/manual/manual_blocks.ts";
import { blocksOf } from "../../fixtures/manual/page_blocks.ts";
import { packInto } from "../../fixtures/package/tarballs.ts";
import { freePorts } from "../../fixtures/process/free_ports.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { type Job, Shell } from "../../fixtures/process/shell.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { until } from "../../fixtures/time/until.ts";

const developer = new Shell(checkout);
const conveyor = "node_modules/.bin/conveyor";
const dist = "node_modules/@conveyor/grpc/dist";

testOrSkip(
  await developer.lacks("npm"),
  "the npm package works under Node.js and Deno",
  (t) =>
    inFolder(async (folder) => {
      const user = await installIn(folder);
      const runtimes = {
        node: "node",
        deno: "deno run -A --unstable-kv --unstable-worker-options",
      };
      await t.step({
        name: "one install mirrors MySQL",
        ignore: !!(mysqlMissing("mysql") ?? postgresMissing),
        fn: () => mirrorMySql(user, runtimes.node),
      });
      await t.step(
        "the bundle has all drivers, and readable stack traces",
        () => useBundle(user),
      );
      await t.step("the command writes the contract", async () => {
        await user.output(
          `${runtimes.node} ${conveyor} proto api
          grep -q 'import "conveyor/common.proto"' api/conveyor/sink.proto`,
        );
      });
      await t.step("the command checks a service", async () => {
        const options = { address: "127.0.0.1:0", signals: false };
        await using service = await serveTransform((it) => it, options);
        assertStringIncludes(
          await user.output(
            `${runtimes.node} ${conveyor} check-service ${service.address}`,
          ),
          "0 wrong, 0 unchecked",
        );
      });
      await t.step(
        "a bad cache does not change a run",
        () => spoilCache(user, runtimes.node),
      );
      await t.step("a program compiles with its types", async () => {
        await user.output(
          `cp ${checkout}/tests/fixtures/services/packaged_flow.ts .
          node_modules/.bin/tsc --strict --module nodenext --target es2022 --types node *.ts`,
        );
      });
      for (const [name, runtime] of Object.entries(runtimes)) {
        await t.step(
          `records flow under ${name}`,
          () => flow(user, name, runtime),
        );
      }
      await t.step(
        "the library starts with few files, and knows its frames",
        () => useJoined(user, runtimes),
      );
      await t.step({
        name: "both packages understand each other in one process",
        ignore: Deno.args.includes("git"),
        fn: () => useBoth(user, Object.values(runtimes)),
      });
      await t.step(
        "a router hosts connectors and functions",
        () => host(user, runtimes.node),
      );
      await t.step(
        "programs run and apply the short form",
        () => useLibrary(user, runtimes.node),
      );
      await t.step("a router serves its dashboard", async () => {
        await using router = await serve(user, runtimes.node);
        const address = (await user.output("echo $CONVEYOR_HTTP_ADDR")).trim();
        for (const [path, { text }] of Object.entries(pageFiles)) {
          assertEquals(
            await (await fetch(`http://${address}${path}`)).text(),
            text,
          );
        }
        await router.end("SIGTERM");
      });
      await t.step("a router in a Node.js program is refused", async () => {
        const { stderr } = await user.run(
          `${runtimes.node} -e 'new (require("@conveyor/grpc").RouterServer)()'`,
        );
        assertStringIncludes(stderr, "Cannot create a router under Node.js");
      });
      await t.step(
        "without its Deno, the command uses that of the PATH",
        async () => {
          await user.output("rm -r node_modules/deno");
          await copyRows(user, `${runtimes.node} ${conveyor}`);
        },
      );
      // With the Deno of the PATH, the router is a child of the launcher.
      await t.step("a router ends if its launcher is killed", async () => {
        await using router = await serve(user, runtimes.node);
        assertStringIncludes(
          (await router.end("SIGKILL")).output,
          "is draining",
        );
      });
    }),
);

/** Installs the package and a compiler as the manual says, and returns the user's shell. */
async function installIn(folder: string): Promise<Shell> {
  const source = Deno.args.includes("git")
    ? `git+file://${checkout}`
    : `./${await packInto(folder)}`;
  const [grpc, http] = freePorts(2);
  const user = new Shell(folder, {
    HOME: `${folder}/home`,
    PATH: `${folder}/home/.local/bin:${Deno.env.get("PATH")}`,
    DENO_DIR: `${folder}/home/deno`,
    npm_config_audit: "false",
    npm_config_cache: `${folder}/home/npm`,
    npm_config_registry: (await developer.output("npm config get registry"))
      .trim(),
    CONVEYOR_LISTEN_ADDR: `127.0.0.1:${grpc}`,
    CONVEYOR_HTTP_ADDR: `127.0.0.1:${http}`,
    CONVEYOR_CONNECTOR_HOSTS: "127.0.0.1",
    CONVEYOR_ROUTER: `http://127.0.0.1:${grpc}`,
  });
  const steps = await blockUnder(
    "docs/learn/install.md",
    "A project of your own",
  );
  const packages =
    `${source} typescript@${packageJson.devDependencies.typescript}`;
  await user.output(`mkdir home\n${steps.replace(/\S+\.tgz/, packages)}`);
  return user;
}

function serve(user: Shell, runtime: string): Promise<Job> {
  return user.start(`${runtime} ${conveyor} serve`, "The router is ready");
}

async function mirrorMySql(user: Shell, node: string): Promise<void> {
  await using source = await MySqlServer.start("mysql");
  await using target = await PostgresServer.start();
  await source.query(
    "create table orders (id int primary key, total decimal(8, 2))",
    "insert into orders values (1, 9.99)",
  );
  await using router = await serve(
    user,
    `env MYSQL_URL='${source.url}' TARGET_URL='${target.url}' CONVEYOR_DATA_DIR=mirror ${node}`,
  );
  const [mirror] = blocksOf("docs/reference/connectors/mysql.md", "yaml");
  await user.output(
    `${node} ${conveyor} apply -f <(cat <<'END'\n${mirror}END\n)`,
  );
  const hasSum = (wanted: string) =>
    until(() =>
      target.sql`select sum(total) from shop.orders`
        .then(([row]) => row!.sum === wanted, () => false)
    );
  await hasSum("9.99");
  await source.query("insert into orders values (2, 11.99)");
  await hasSum("21.98");
  assertEquals((await router.end("SIGTERM")).code, 0);
}

async function useBundle(user: Shell): Promise<void> {
  const names = builtins.map(({ name }) => name);
  const stack = await user.output(`cat > drivers.js <<'END'
    const lib = "./${dist}/command/lib";
    for (const name of ${JSON.stringify(names)}) {
      const all = await import(lib + "/connectors/" + name + "/definition.js");
      const { source, sink, lookup } = Object.values(all).find((each) => each.name === name);
      for (const spec of [source, sink, lookup]) {
        for (const load of ["load", "loadMirror", "loadAggregate"]) await spec?.[load]?.();
      }
    }
    for (const name of ${
      JSON.stringify([...moves.keys()])
    }) await import(lib + "/connectors/" + name + "/cutover/move.js");
    const { validatorOf } = await import(lib + "/connectors/shared/formats/json_schema/validator.js");
    try { validatorOf() } catch (error) { console.log(error.stack) }
END
    deno run -A --node-modules-dir=manual drivers.js`);
  const [, url, line] = /at validatorOf \((.*):(\d+):/.exec(stack) ??
    fail(stack);
  assertEquals(
    Deno.readTextFileSync(new URL(url!)).split("\n")[+line! - 1],
    "  const validate = compiled(schema, values);",
  );
}

/** The query of SQLite has a thread of its own. */
async function copyRows(user: Shell, command: string): Promise<void> {
  assertEquals(
    await user.output(`touch empty.db; ${command} once - <<'END'
id: rows
stages:
  - { id: in, connector: { sqlite: { path: empty.db, query: select 7 as id } } }
  - { id: out, connector: stdout }
edges: [in -> out]
END`),
    '{"id":7}\n',
  );
}

async function spoilCache(user: Shell, node: string): Promise<void> {
  const withCache = (folder: string) =>
    copyRows(user, `DENO_DIR=${folder} ${node} ${conveyor}`);
  await withCache("$PWD/cache");
  assertMatch(
    await user.output(
      "for file in $(find cache -type f); do seq 9999 > $file; echo $file; done",
    ),
    /code_cache/,
  );
  await withCache("$PWD/cache");
  await withCache("/dev/null/cache");
}

async function flow(user: Shell, name: string, runtime: string): Promise<void> {
  // The launcher runs this module if the package has no Deno.
  const ctl = `${runtime} ${dist}/clients/ctl/conveyor.js`;
  await using router = await serve(user, runtime);
  await user.output(`${ctl} apply -f - <<END
id: ${name}
enabled: true
stages:
  - { id: people, stage_type: source, service_selector: { service_name: ${name} } }
  - { id: shout, stage_type: transform, service_selector: { service_name: ${name}-shout } }
  - { id: wall, stage_type: sink, service_selector: { service_name: ${name}-wall } }
edges:
  - { from_stage: people, to_stage: shout }
  - { from_stage: shout, to_stage: wall }
END`);
  await using program = await user.start(
    `${runtime} packaged_flow.js $CONVEYOR_ROUTER ${name}`,
    " right\n",
  );
  assertStringIncludes(await user.output(`${ctl} status ${name}`), "2000");
  await user.output(
    `echo '{"id":9007199254740993}' | ${ctl} push ${name} --key json.id`,
  );
  assertEquals(await program.end("SIGTERM"), {
    code: 0,
    output: "2000 acked, 2000 right\nkey 9007199254740993\n",
  });
  assertEquals(await user.run(`${ctl} apply -f absent.yaml`), {
    code: 64,
    stdout: "",
    stderr: 'Cannot read "absent.yaml": No such file or directory\n',
  });
  assertEquals((await router.end("SIGTERM")).code, 0);
}

async function useJoined(
  user: Shell,
  { node, deno }: Record<string, string>,
): Promise<void> {
  await user.output(
    `cp ${checkout}/tests/fixtures/package/{loaded_files,thrown_frames}.mjs .`,
  );
  const loadedBy = async (name: string) =>
    (await user.output(`${node} loaded_files.mjs ${name}`)).split("\n");
  const own = (await loadedBy("@conveyor/grpc/clients"))
    .filter((url) => url.includes(dist));
  assert(own.length > 0 && own.length < 10, own.join("\n"));
  // A Worker with this driver needs one of the joined files, and no sockets.
  const ofDriver = await loadedBy(`./${dist}/lib/connectors/file/source.js`);
  assertEquals(ofDriver.filter((url) => url.includes("/chunk-")).length, 1);
  assertEquals(ofDriver.filter((url) => /grpc-js|node:tls/.test(url)), []);
  for (const runtime of [node, deno]) {
    await user.output(`${runtime} thrown_frames.mjs`);
  }
}

async function useBoth(
  user: Shell,
  runtimes: readonly string[],
): Promise<void> {
  await user.output(`npm install ./conveyor-client-*.tgz
    cp ${checkout}/tests/fixtures/package/both_packages.mjs .`);
  for (const runtime of runtimes) {
    await user.output(`${runtime} both_packages.mjs @conveyor/{client,grpc}`);
    await user.output(`${runtime} both_packages.mjs @conveyor/{grpc,client}`);
  }
}

async function host(user: Shell, runtime: string): Promise<void> {
  const ctl = `${runtime} ${conveyor}`;
  const apply = (id: string, sink: string) =>
    user.output(`cat > ${id}.yaml <<END
id: ${id}
enabled: true
stages:
  - { id: ticks, stage_type: source, connector: { generate: { template: tick } } }
  - { id: shout, stage_type: transform, function: "export default (r) => ({ text: r.text.toUpperCase() })" }
  - { id: out, stage_type: sink, connector: ${sink} }
edges: [ticks -> shout -> out]
END
      ${ctl} apply -f ${id}.yaml`);
  await using router = await serve(user, runtime);
  await apply("logged", "log");
  await until(() => router.output().includes("TICK"));
  assertStringIncludes(
    await user.output(`${ctl} tail logged/shout --limit 1`),
    "TICK",
  );
  assertStringIncludes(
    await user.output(`echo tock | ${ctl} run logged.yaml`),
    "TOCK",
  );
  const packed = zstdFrame(new TextEncoder().encode("tock\n")).toBase64();
  assertStringIncludes(
    await user.output(`echo ${packed} | base64 -d > in.zst
      ${ctl} push logged/ticks --file in.zst`),
    "1 record",
  );
  const book = workbookOf({ a: rowsXml(["word"], ["tack"]) }).toBase64();
  assertStringIncludes(
    await user.output(`echo ${book} | base64 -d > in.xlsx
      sed 's/generate: { template: tick }/file: { path: in.xlsx, types: auto }/; s/connector: log/connector: stdout/' logged.yaml > book.yaml
      ${ctl} once book.yaml`),
    "TACK",
  );
}

async function useLibrary(user: Shell, node: string): Promise<void> {
  const page = "docs/tasks/library.md";
  const program = await blockUnder(page, "Convert a file", "ts");
  const command = await blockUnder(page, "Convert a file");
  const sum = await blockUnder(page, "Run once", "ts");
  await user.output(`cat > convert.ts <<'END'\n${program}END
    printf 'id\n7\n' > orders.csv; cp convert.ts convert.js`);
  assertEquals(
    await user.output(`${command}cat orders.jsonl`),
    '1\n{"id":7}\n',
  );
  assertEquals(
    await user.output(`cat > convert.ts <<'END'\n${sum}END\n${command}`),
    "14 true 0\n",
  );
  assertStringIncludes(
    (await user.run(`${node} convert.js`)).stderr,
    "Cannot copy under Node.js",
  );
  await using router = await serve(user, node);
  assertEquals(
    await user.output(`${node} --input-type=module -e '
      import { AdminClient } from "@conveyor/grpc";
      const admin = await AdminClient.connect(process.env.CONVEYOR_ROUTER);
      const stages = [{ id: "in", source: "short" }, { id: "out", connector: "log" }];
      console.log(await admin.apply({ id: "short", stages, edges: ["in -> out"] }));
      await admin.close();'`),
    "created\n",
  );
  await router.end("SIGTERM");
}
