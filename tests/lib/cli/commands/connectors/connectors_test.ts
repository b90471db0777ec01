import { dirname, resolve } from "node:path";
import { assert, assertEquals, assertMatch, assertThrows } from "@std/assert";
import type { Call } from "../../../../../lib/cli/command.ts";
import { describe } from "../../../../../lib/cli/commands/connectors/connectors.ts";
import type { Output } from "../../../../../lib/cli/output.ts";
import { pipelineSchema } from "../../../../../lib/cli/commands/pipeline_file/pipeline_schema.ts";
import { render } from "../../../../../lib/cli/render.ts";
import { ConveyorError } from "../../../../../lib/base/errors.ts";
import {
  builtins,
  connectors,
} from "../../../../../lib/connectors/connectors.ts";
import {
  optionHelp,
  recordPart,
  withoutLinks,
} from "../../../../../lib/cli/commands/connectors/option_help.ts";
import { rolesOf } from "../../../../../lib/connectors/shared/contract/definition.ts";
import {
  pageOf,
  pages,
  tablePattern,
  tables,
  withTables,
} from "../../../../fixtures/manual/connector_tables.ts";

function printed(name?: string, output: Output = "table"): string {
  let text = "";
  const call: Partial<Call> = {
    words: [name],
    show: (found) => text = render(output, found),
  };
  describe(call as Call);
  return text;
}

Deno.test("ctl connectors lists each name with its roles", () => {
  assertMatch(
    printed(),
    /^opensearch +sink .*^kafka +source,sink .*^jetstream +buffer /ms,
  );
});

Deno.test("ctl connectors NAME prints the options of each role in 80 columns", () => {
  assertMatch(
    printed("kafka"),
    /SOURCE.*sasl\.password.*secret text; required.*keep, skip; default: keep.*SINK.*compression/s,
  );
  const lines = builtins.flatMap(({ name }) => printed(name).split("\n"));
  assertEquals(lines.filter((line) => line.length > 80), []);
  assertEquals(JSON.parse(printed("generate", "json")).source[0], {
    name: "rate",
    type: "integer",
    required: false,
    default: 1,
    secret: false,
    help: "Records a second.",
  });
  assertThrows(() => printed("kafak"), ConveyorError, 'did you mean "kafka"');
});

Deno.test("the command and the schema show only the text of a link to the manual", () => {
  assertMatch(printed("mysql", "json"), /It can have placeholders: `orders_/);
  const texts = builtins.flatMap((
    { name },
  ) => [printed(name), printed(name, "json")]);
  texts.push(JSON.stringify(pipelineSchema()));
  assertEquals(texts.join().match(/\]\((#|[\w./]+\.md).{0,30}/g), null);
});

Deno.test("the manual has each table of connectors and options once, and it is current", () => {
  const named = [...pages.values()].join("").matchAll(tablePattern);
  assertEquals(
    Array.from(named, ([, name]) => name).sort(),
    [...tables.keys()].sort(),
  );
  const unpadded = (text: string): string =>
    text.replace(/\s+/g, " ").replace(/-+/g, "-");
  for (const [page, text] of pages) {
    assertEquals(
      unpadded(text),
      unpadded(withTables(page)),
      `run "deno task options" for ${page}`,
    );
  }
});

/** The cells of each row of the first generated table in a text. */
function rowsOf(text: string): string[][] {
  const [table] = text.match(tablePattern)!;
  return table.match(/^\|.*/gm)!.slice(2).map((row) =>
    row.split(/(?<!\\)\|/).slice(1, -1).map((cell) => cell.trim())
  );
}

/** Finds the type, default and meaning of an option as a reader does, from the table below `start`. */
function lookUp(
  name: string,
  page: string,
  start: string,
): string[] | undefined {
  const text = pages.get(page)!;
  const rows = rowsOf(text.slice(text.indexOf(start)));
  const rowOf = (option: string) =>
    rows.find(([first]) => first === `\`${option}\``);
  const linkOf = (option: string) =>
    rows.find(([, type, , names]) => !type && names!.includes(`\`${option}\``));
  const [mapping = "", ...members] = name.split(".");
  const row = rowOf(name) ?? linkOf(name) ?? linkOf(mapping) ??
    rowOf(name.replace("key_schema.", "value_schema."));
  if (!row) {
    return members.length > 0
      ? lookUp(members.join("."), page, start)
      : undefined;
  }
  const [, heading, path] = /^see \[(.*)\]\((.*)#/.exec(row[0]!) ?? [];
  if (!heading) return row.slice(1).map(withoutLinks);
  return lookUp(
    name,
    path ? resolve(dirname(page), path) : page,
    `# ${heading}\n`,
  );
}

Deno.test("a connector's page names each option, and leads to its type, default and meaning", () => {
  for (const connector of connectors) {
    const page = pageOf(connector);
    for (const role of rolesOf(connector)) {
      const table = `${connector.name} ${role}`;
      const options = optionHelp(connector[role]!.options.type.fields)
        .filter(({ help }) => !help.startsWith("Has no effect"));
      for (const { name, type, default: unset, help } of options) {
        assert(pages.get(page)!.includes(`\`${name}\``), `${table}: ${name}`);
        assertEquals(
          lookUp(name, page, `<!-- table: ${table} -->`),
          [type.replace(recordPart, "record part"), unset, help].map(
            withoutLinks,
          ),
          `${table}: ${name}`,
        );
      }
    }
  }
});

Deno.test("the manual describes no option twice, and none that has no effect", () => {
  const rows = [...pages.values()].join("").match(tablePattern)!.flatMap(rowsOf)
    .map((cells) => cells.join(" | "))
    .filter((row) => !row.startsWith("see "));
  assertEquals(rows.filter((row, at) => rows.indexOf(row) < at), []);
  assertEquals(rows.filter((row) => row.includes("Has no effect")), []);
});
