import { assertEquals, assertMatch } from "@std/assert";
import { openQuoteWaitMs } from "../../../../lib/connectors/file/quote_wait.ts";
import { append, Follower } from "../../../fixtures/drivers/file_follower.ts";
import { inFolder } from "../../../fixtures/process/in_folder.ts";

const lines = "7,x\n".repeat(1_500);

Deno.test("file waits for the rest of a cell in a followed file, also over a restart", () =>
  inFolder(async (folder) => {
    const path = `${folder}/a.csv`, options = { last_line_after: "1s" };
    append(path, `a,b\n1,x\n2,"${lines}`);
    using first = new Follower(path, "", options);
    assertEquals(await first.read(), ['{"a":"1","b":"x"}']);
    assertEquals(await first.read(openQuoteWaitMs - 1), []);
    using second = new Follower(path, first.cursor, options);
    assertEquals(await second.read(), []);
    append(path, `${lines}"\n`);
    for (const files of [first, second]) {
      assertEquals(await files.read(openQuoteWaitMs), [
        JSON.stringify({ a: "2", b: lines + lines }),
      ]);
      assertMatch(files.stage.logged.at(-1)!, /look like rows.*firstLine: 3/s);
    }
  }));

Deno.test("file goes on after a stray quote in a followed file that keeps growing", () =>
  inFolder(async (folder) => {
    const path = `${folder}/a.csv`;
    append(path, `a,b\n1,"x\n${lines}`);
    using files = new Follower(path);
    assertEquals(await files.read(), []);
    append(path, "8,hal");
    const [stray, ...rows] = await files.read(openQuoteWaitMs);
    assertMatch(stray!, /line 2 has a quote that is not closed/);
    assertEquals(rows, Array(1_500).fill('{"a":"7","b":"x"}'));
    append(path, "f\n");
    assertEquals(await files.read(openQuoteWaitMs), ['{"a":"8","b":"half"}']);
  }));

Deno.test("file reads the rows after the stray quotes of a finished file", () =>
  inFolder(async (folder) => {
    const path = `${folder}/a.csv`;
    append(path, `a,b\n1,"x\n${lines}2,"y\n3,z`);
    using files = new Follower(path, "", {
      follow: false,
      last_line_after: "0s",
    });
    const rows = await files.read();
    assertEquals(rows.filter((row) => row.includes("not closed")).length, 2);
    assertEquals([rows.length, rows.at(-1)], [1_503, '{"a":"3","b":"z"}']);
  }));
