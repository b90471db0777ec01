/**
 * The export `./router` in a binary. No binary can run here (see compile_test.ts), so a program runs
 * in a folder that has only the files of its module graph, and says that it is a binary.
 */
import { assertEquals, assertMatch } from "@std/assert";
import { serveSink } from "../../lib/connector/connector.ts";
import { SourceClient } from "../../clients/mod.ts";
import { checkout, copyFiles } from "../../lib/pack/package_files.ts";
import { freePort } from "../fixtures/process/free_ports.ts";
import { inFolder } from "../fixtures/process/in_folder.ts";
import { Shell } from "../fixtures/process/shell.ts";
import { root } from "../fixtures/sources.ts";

const program = `
  import { RouterServer } from "@conveyor/grpc/router";
  Object.defineProperty(Deno, "build", { value: { ...Deno.build, standalone: true } });
  const router = new RouterServer({ grpcAddr: Deno.args[0], httpAddr: "", dataDir: "data" });
  await router.start();
  const apply = (id, ...stages) => router.apply({
    id, enabled: true, stages, edges: [stages.map(({ id }) => id).join(" -> ")],
  }).catch(({ message }) => message).then((result) => console.log(id + ": " + result));
  await apply("logged", { id: "in", source: "other" }, { id: "out", connector: "log" });
  await apply(
    "wall",
    { id: "in", source: "people" },
    { id: "shout", function: "export default (r) => ({ text: r.text.toUpperCase() })" },
    { id: "out", sink: "wall" },
  );`;

async function copyGraph(folder: string): Promise<void> {
  const { modules } = JSON.parse(
    await new Shell(checkout).output("deno info --json lib/router/mod.ts"),
  );
  const graph = (modules as { specifier: string }[])
    .filter(({ specifier }) => specifier.startsWith(root.href))
    .map(({ specifier }) => specifier.slice(root.href.length));
  copyFiles(["deno.json", "deno.lock", ...graph], folder);
  await new Shell(checkout).output(`cp -r lib/offline ${folder}/lib`);
}

Deno.test("a binary of the router alone runs services and functions, and refuses a connector", () =>
  inFolder(async (folder) => {
    await copyGraph(folder);
    Deno.writeTextFileSync(`${folder}/main.js`, program);
    const address = `127.0.0.1:${freePort()}`, router = `http://${address}`;
    await using process = await new Shell(folder).start(
      `deno run -A main.js ${address}`,
      "wall: ",
    );
    assertMatch(
      process.output(),
      /logged: .*\n +stages\[1\].connector cannot work: This binary has no built-in connectors[^]*wall: created/,
    );
    const arrived: string[] = [];
    await using _wall = await serveSink(
      ({ payload }) => void arrived.push(new TextDecoder().decode(payload)),
      {
        address: "127.0.0.1:0",
        signals: false,
        register: { router, service: { serviceId: "wall-1", name: "wall" } },
      },
    );
    await using source = await SourceClient.connect(router, "people");
    const payload = new TextEncoder().encode("ada");
    await source.push([{ id: { sequenceNumber: 1n }, payload }]);
    assertEquals(arrived, ["ADA"]);
  }));
