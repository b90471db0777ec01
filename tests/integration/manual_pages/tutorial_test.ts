/**
 * Goal: the tutorial works as written, and prints what it shows. Method: its blocks are typed into one shell, in an
 * empty folder. Free ports replace the page's ports, and the tests' Python replaces the page's virtual environment.
 */
import { assertEquals } from "@std/assert";
import { python } from "../../fixtures/servers/grpc_python.ts";
import { root, withCommand } from "../../fixtures/manual/manual_blocks.ts";
import { blocksOf } from "../../fixtures/manual/page_blocks.ts";
import { Recipe } from "../../fixtures/manual/recipe.ts";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { Shell } from "../../fixtures/process/shell.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";

testOrSkip(
  python.missing,
  "the tutorial prints what it shows",
  () =>
    inFolder(async (folder) => {
      const page = Deno.readTextFileSync(`${root}docs/learn/tutorial.md`);
      const [grpc, http] = [freePort(), freePort()];
      await using tutorial = new Recipe(page, folder, {
        PATH: `${python.bin}:${withCommand.PATH}`,
        NO_COLOR: "1",
        CONVEYOR_LISTEN_ADDR: `127.0.0.1:${grpc}`,
        CONVEYOR_HTTP_ADDR: `127.0.0.1:${http}`,
        CONVEYOR_ROUTER: `127.0.0.1:${grpc}`,
      });
      const ports = { "127.0.0.1:50051": grpc, "127.0.0.1:9464": http };
      for (const address of new Set(page.match(/127\.0\.0\.1:\d+/g))) {
        tutorial.replace(address, `127.0.0.1:${ports[address] ?? freePort()}`);
      }
      tutorial.replace(/^python3 -m venv .*/m.exec(page)![0], "");
      // As in a terminal, `kill` then reaches all processes of a job.
      await tutorial.shell("set -m");
      assertEquals((await tutorial.run()).match(/Traceback.*/s), null);
    }),
);

Deno.test("the pipeline of the page on concepts drops the small orders", () =>
  inFolder(async (folder) => {
    const [pipeline] = blocksOf("docs/learn/concepts.md", "yaml");
    Deno.writeTextFileSync(`${folder}/large.yaml`, pipeline!);
    Deno.writeTextFileSync(`${folder}/orders.csv`, "id,price\n1,8\n2,25\n");
    assertEquals(
      await new Shell(folder, withCommand).output("conveyor once large.yaml"),
      '{"id":2,"price":25}\n',
    );
  }));
