/**
 * Carries out each block of the README in order, in a copy of the checkout, with an empty HOME and without a Deno on
 * the PATH. Servers listen on loopback, and `curl` copies its file from npm's package.
 */
import { DatabaseSync } from "node:sqlite";
import { assertEquals, assertStringIncludes } from "@std/assert";
import { checkout, readSource } from "../../../lib/pack/package_files.ts";
import { Recipe } from "../../fixtures/manual/recipe.ts";
import { weatherCsv } from "../../fixtures/manual/weather.ts";
import { freePorts } from "../../fixtures/process/free_ports.ts";
import { Shell } from "../../fixtures/process/shell.ts";
import { until } from "../../fixtures/time/until.ts";
import { PostgresServer } from "../servers/postgres.ts";

/** `npm` has the variables that lead to npm's registry and to the folder of global packages. */
export async function followReadme(
  folder: string,
  npm: Record<string, string>,
): Promise<void> {
  await new Shell(checkout).output(`mkdir ${folder}/{clone,home,tools}
    git ls-files -z | xargs -0 cp --parents -t ${folder}/clone
    for each in \${PATH//:/ }; do ln -s $each/* ${folder}/tools 2>/dev/null || true; done
    rm -f ${folder}/tools/{deno,conveyor}`);
  await using server = await PostgresServer.start();
  await server.sql`create database copy`;
  await server.sql`create table orders as select 7 as id`;
  await server.sql`alter table orders add primary key (id)`;
  await using copy = new AsyncDisposableStack();
  const target = copy.adopt(server.clientOf("copy"), (sql) => sql.end());
  const [grpc, raft, http] = freePorts(3);
  await using user = new Recipe("", `${folder}/clone`, {
    ...npm,
    PATH: `${npm.NPM_CONFIG_PREFIX}/bin:${folder}/tools`,
    HOME: `${folder}/home`,
    DENO_DIR: `${folder}/home/.cache/deno`,
    CONVEYOR_LISTEN_ADDR: `127.0.0.1:${grpc}`,
    CONVEYOR_RAFT_ADDR: `127.0.0.1:${raft}`,
    CONVEYOR_HTTP_ADDR: `127.0.0.1:${http}`,
    CONVEYOR_ROUTER: `http://127.0.0.1:${grpc}`,
    SOURCE_URL: server.url,
    TARGET_URL: server.url.replace(/\/\w+$/, "/copy"),
  });
  let printed = await user.shell(`curl() { cp "${weatherCsv}" .; }`);
  const readme = readSource("README.md")
    .replaceAll(":50051", `:${grpc}`).replaceAll(":9464", `:${http}`);
  for (
    const [, language, text] of readme.matchAll(/^```(\w+)\n(.*?)^```$/gms)
  ) {
    printed += await user.shell(commandsOf(language!, text!));
  }
  for (
    const text of [
      "sums agree",
      '{"date":"2015-03-15","mm":55.9}',
      "payload=HELLO",
    ]
  ) assertStringIncludes(printed, text);
  assertEquals(printed.match(/The router is ready/g)!.length, 3, printed);
  using database = new DatabaseSync(`${user.folder}/weather.db`);
  assertEquals(database.prepare("select * from rain").all().length, 623);
  await until(() =>
    target`select id from orders`.then(([row]) => row?.id === 7, () => false)
  );
}

/** A file names itself in its first line. Other TypeScript is run. */
function commandsOf(language: string, text: string): string {
  if (language === "mermaid") return "true";
  if (language !== "sh") {
    const file = /^(?:#|\/\/) (\S+)\n/.exec(text)?.[1];
    return `${file ? `cat > ${file}` : "deno run -A -"} <<'END'\n${text}END`;
  }
  return text
    // The gate runs the whole suite.
    .replace("task test", "task test tests/manual_test.ts")
    // Ctrl-C signals the whole group. The pipe ends when all its processes have.
    .replaceAll(
      /^deno run .*server\.ts$/gm,
      (command) =>
        `setsid sh -c 'echo $$; exec ${command}' 2>&1 | {
          read group
          while read -r line; do
            echo "$line"
            if [[ $line = *"The router is ready"* ]]; then kill -INT -- -$group; fi
          done
        }`,
    );
}
