/** If a file can be read in two ways, the source warns, and each option in its warning works. */
import { Buffer } from "node:buffer";
import { assertEquals, assertStringIncludes } from "@std/assert";
import { s3Source } from "../../../../../lib/connectors/s3/definition.ts";
import { driver } from "../../../../../lib/connectors/s3/source.ts";
import type { Reader } from "../../../../../lib/connectors/shared/contract/contract.ts";
import { MockBucket } from "../../../../integration/s3/mock_bucket.ts";
import {
  optionsOf,
  Reading,
  stageOf,
  textOf,
} from "../../../../fixtures/drivers/direct_stage.ts";
import { Follower } from "../../../../fixtures/drivers/file_follower.ts";
import { inFolder } from "../../../../fixtures/process/in_folder.ts";

interface Input {
  readonly name: string;
  readonly body: Uint8Array<ArrayBuffer>;
}

/** Checks that the source gives these rows, and returns its warnings. */
type Read = (
  input: Input,
  given: object,
  rows: readonly string[],
) => Promise<string[]>;

const readFile: Read = async ({ name, body }, given, rows) => {
  const warnings: string[] = [];
  await inFolder(async (folder) => {
    Deno.writeFileSync(`${folder}/${name}`, body);
    using files = new Follower(`${folder}/${name}`, "", given);
    assertEquals(await files.read(), rows);
    warnings.push(...files.stage.logged);
  });
  return warnings;
};

const readObject: Read = async ({ name, body }, given, rows) => {
  await using bucket = new MockBucket();
  bucket.objects.set(name, { body });
  const options = optionsOf(s3Source, { ...bucket.options, ...given });
  const stage = stageOf();
  await using source = new Reading(await driver.open(options, stage) as Reader);
  const records = await source.take(rows.length);
  assertEquals(records.map(({ payload }) => textOf(payload)), rows);
  return stage.logged;
};

const lines = ["item\tcount", "bolt\t12"];
const table = `\ufeff${lines.join("\r\n")}\r\n`;

/** The first choice is the guess. */
const guesses = [{
  name: "stock.txt",
  body: Buffer.from(table, "utf16le"),
  option: "format",
  choices: [["tsv", ['{"item":"bolt","count":"12"}']], ["text", lines]],
}, {
  name: "part-00000-3f2b9c1e-7d4a-4c55-9a61-0e8f5b7c2d10-c000.csv",
  body: Buffer.from('id,path\n1,"a\\\\b,"\n'),
  option: "quote_escape",
  choices: [
    ["backslash", [JSON.stringify({ id: "1", path: "a\\b," })]],
    ["quote", [JSON.stringify({ id: "1", path: "a\\\\b," })]],
  ],
}] as const;

for (
  const [source, read] of Object.entries({ file: readFile, s3: readObject })
) {
  for (const { option, choices, ...input } of guesses) {
    Deno.test(`${source} warns of a guess until ${option} is set`, async () => {
      const warnings = await read(input, {}, choices[0][1]);
      assertEquals(warnings.length, 1);
      for (const [value, rows] of choices) {
        assertStringIncludes(warnings[0]!, `${option}: ${value}`);
        assertEquals(await read(input, { [option]: value }, rows), []);
      }
    });
  }

  Deno.test(`${source} gives lines with tabs as text under other names and encodings`, async () => {
    const bodies = {
      "a.log": Buffer.from(table, "utf16le"),
      "a.txt.1": Buffer.from(table, "utf16le"),
      "utf-8.txt": Buffer.from(table),
      "big-endian.txt": Buffer.from(table, "utf16le").swap16(),
    };
    for (const [name, body] of Object.entries(bodies)) {
      assertEquals(await read({ name, body }, {}, lines), [], name);
    }
  });
}
