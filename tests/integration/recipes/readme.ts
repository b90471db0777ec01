/**
 * Carries out each block of the README in order, in a copy of the checkout, with an empty HOME and without a Deno on
 * the PATH. The folders' names have a space and an accent. `curl` copies its file from npm's package.
 */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { checkout, readSource } from "../../../lib/pack/package_files.ts";
import { Recipe } from "../../fixtures/manual/recipe.ts";
import { weatherCsv } from "../../fixtures/manual/weather.ts";
import { freePorts } from "../../fixtures/process/free_ports.ts";
import { Shell } from "../../fixtures/process/shell.ts";
import { until } from "../../fixtures/time/until.ts";
import { isListening } from "../../fixtures/servers/server_program.ts";

/** `npm` has the variables that lead to npm's registry. */
export async function followReadme(
  folder: string,
  npm: Record<string, string>,
): Promise<void> {
  const clone = `${folder}/mes données`, home = `${folder}/José Díaz`;
  await new Shell(checkout).output(`mkdir "${clone}" "${home}" ${folder}/tools
    git ls-files -z | xargs -0 cp --parents -t "${clone}"
    for each in \${PATH//:/ }; do ln -s $each/* ${folder}/tools 2>/dev/null || true; done
    rm -f ${folder}/tools/{deno,conveyor}`);
  const [grpc, http, shout, wall] = freePorts(4);
  await using user = new Recipe("", clone, {
    ...npm,
    PATH: `${folder}/tools`,
    HOME: home,
    DENO_DIR: `${home}/.cache/deno`,
    CONVEYOR_LISTEN_ADDR: `127.0.0.1:${grpc}`,
    CONVEYOR_HTTP_ADDR: `127.0.0.1:${http}`,
    CONVEYOR_ROUTER: `http://127.0.0.1:${grpc}`,
  });
  let printed = await user.shell(`curl() { cp "${weatherCsv}" .; }`);
  const readme = readSource("README.md")
    .replaceAll(":50051", `:${grpc}`).replaceAll(":9464", `:${http}`)
    .replaceAll(":50061", `:${shout}`).replaceAll(":50062", `:${wall}`);
  for (
    const [, language, text] of readme.matchAll(/^```(\w+)\n(.*?)^```$/gms)
  ) {
    // A reader is slower than the start of the services.
    for (const port of language === "yaml" ? [shout!, wall!] : []) {
      await until(() => isListening(port));
    }
    printed += await user.shell(commandsOf(language!, text!));
  }
  printed += await user.shell("kill $(jobs -p); wait");
  for (
    const text of [
      "sums agree",
      "hello, router",
      "on the wall: HELLO",
      '{"wind":9.5}',
    ]
  ) {
    assertStringIncludes(printed, text);
  }
  assertEquals(printed.match(/.* WARN .*/g), null);
}

/** A file names itself in its first line. */
function commandsOf(language: string, text: string): string {
  if (language === "mermaid") return "true";
  if (language !== "sh") {
    const [, file] = /^(?:#|\/\/) (\S+)\n/.exec(text)!;
    return `cat > ${file} <<'END'\n${text}END`;
  }
  // The gate runs the whole suite.
  return text.replace("task test", "task test tests/manual_test.ts");
}
