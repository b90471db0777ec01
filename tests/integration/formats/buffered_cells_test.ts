/** What a sink knows about the cells of CSV behind a buffer. */
import { assertEquals, assertMatch } from "@std/assert";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { natsMissing, NatsServer } from "../../fixtures/servers/nats.ts";
import { file, rowsIn, table } from "./sqlite_loads.ts";

testOrSkip(
  natsMissing,
  "cells keep their meaning through a buffer, a function that renames them, and a replay",
  async () => {
    await using nats = await NatsServer.start();
    const buffer = { jetstream: { servers: [nats.address], stream: "cells" } };
    const stages = (fails: string) => ({
      read: file({ path: "in.*", types: { id: "integer" } }),
      rename: {
        function: `export default ({ json: { id, a, b, ...rest } }) => {
          if (${fails}) throw new Error("a bug");
          return { json: { n: id, first: a, second: b, ...rest, added: "" } };
        };`,
      },
      store: table,
    });
    using folder = new OnceFolder().pipeline(stages("id > 2"), { buffer })
      .write("in.csv", 'id,a,b\n1,x,y\n2,"",\n3,,""\n4,,\n')
      .write("in.jsonl", '{"id":0,"a":"","code":"12"}\n');
    const { stdout, stderr } = await folder.run("once p.yaml");
    const letters = folder.names().find((name) => name.includes("refused"));
    assertMatch(stdout + stderr, /3 written/);
    await folder.pipeline(stages("false")).once(`--replay ${letters}`);
    assertEquals(rowsIn(folder, "n, first, second, code"), [
      "0,'',NULL,'12'",
      "1,'x','y',NULL",
      "2,'',NULL,NULL",
      "3,NULL,'',NULL",
      "4,NULL,NULL,NULL",
    ]);
    assertEquals(rowsIn(folder, "added"), Array(5).fill("''"));
  },
);
