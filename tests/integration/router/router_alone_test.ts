/** The export `./router` in a stand-in for a binary. */
import { assertEquals, assertMatch } from "@std/assert";
import { serveSink } from "../../../lib/sdk/mod.ts";
import { SourceClient } from "../../../clients/mod.ts";
import { copyBinaryFiles } from "../../fixtures/process/binary_files.ts";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { Shell } from "../../fixtures/process/shell.ts";

const program = `
  import { RouterServer } from "@conveyor/grpc/router";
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

Deno.test("a binary of the router alone runs services and functions, and refuses a connector", () =>
  inFolder(async (folder) => {
    const run = await copyBinaryFiles("lib/router/mod.ts", folder);
    Deno.writeTextFileSync(`${folder}/main.js`, program);
    const address = `127.0.0.1:${freePort()}`, router = `http://${address}`;
    await using process = await new Shell(folder).start(
      `${run} main.js ${address}`,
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
