/**
 * Carries out each block of the README in order, in a copy of the checkout, with an empty HOME and without a Deno on
 * the PATH. The folders' names have a space and an accent. `curl` copies its file from npm's package.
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
  const clone = `${folder}/mes données`, home = `${folder}/José Díaz`;
  await new Shell(checkout).output(`mkdir "${clone}" "${home}" ${folder}/tools
    git ls-files -z | xargs -0 cp --parents -t "${clone}"
    for each in \${PATH//:/ }; do ln -s $each/* ${folder}/tools 2>/dev/null || true; done
    rm -f ${folder}/tools/{deno,conveyor}`);
  await using server = await PostgresServer.start();
  await server.sql`create database copy`;
  await server.sql`create table orders as select 7 as id`;
  await server.sql`alter table orders add primary key (id)`;
  await using copy = new AsyncDisposableStack();
  const target = copy.adopt(server.clientOf("copy"), (sql) => sql.end());
  const [grpc, http] = freePorts(2);
  await using user = new Recipe("", clone, {
    ...npm,
    PATH: `${npm.NPM_CONFIG_PREFIX}/bin:${folder}/tools`,
    HOME: home,
    DENO_DIR: `${home}/.cache/deno`,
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
  await until(() =>
    target`select id from orders`.then(([row]) => row?.id === 7, () => false)
  );
  // The router also accepts the pipeline that `once` has run. Then comes Ctrl-C.
  printed += await user.shell(`conveyor apply -f rain.yaml
    kill -INT -- -$!; wait`);
  for (
    const text of [
      "sums agree",
      "\nGOOD MORNING\n",
      '{"wind":9.5}',
      /(?<=`)\d+ read.*refused/.exec(readme)![0],
      "payload=HELLO",
    ]
  ) assertStringIncludes(printed, text);
  assertEquals(printed.match(/.* WARN .*/g), null);
  using database = new DatabaseSync(`${clone}/weather.db`);
  const rain = database.prepare(
    "select count(*), max(precipitation) from rain",
  );
  assertEquals(Object.values(rain.get()!), [623, 55.9]);
}

/** A file names itself in its first line. */
function commandsOf(language: string, text: string): string {
  if (language === "mermaid") return "true";
  if (language !== "sh") {
    const [, file] = /^(?:#|\/\/) (\S+)\n/.exec(text)!;
    return `cat > ${file} <<'END'\n${text}END`;
  }
  return text
    // The gate runs the whole suite.
    .replace("task test", "task test tests/manual_test.ts")
    // The router runs as in a terminal of its own.
    .replace(/^.* server\.ts .*$/m, "set -m; $& & set +m");
}
