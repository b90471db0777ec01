import { assertEquals, assertMatch, assertThrows } from "@std/assert";
import type { Call } from "../../../../lib/command/command.ts";
import { describe } from "../../../../lib/command/connectors/connectors.ts";
import type { Output } from "../../../../lib/command/output.ts";
import { pipelineSchema } from "../../../../lib/command/pipeline_file/pipeline_schema.ts";
import { render } from "../../../../lib/command/render.ts";
import { ConveyorError } from "../../../../lib/base/errors.ts";
import { builtins, connectors } from "../../../../lib/builtin/connectors.ts";
import { optionHelp } from "../../../../lib/command/connectors/option_help.ts";
import { rolesOf } from "../../../../lib/connector/definition.ts";
import {
  pageOf,
  pages,
  tablePattern,
  tables,
  withTables,
} from "../../../fixtures/manual/connector_tables.ts";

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

Deno.test("a connector's page has each option of each role", () => {
  for (const connector of connectors) {
    const found = [...pages.get(pageOf(connector))!.matchAll(tablePattern)];
    for (const role of rolesOf(connector)) {
      const title = `${connector.name} ${role}`;
      const [table = ""] = found.find(([, name]) => name === title) ?? [];
      assertEquals<unknown>(
        table.match(/(?<=^\| `)[^`]+/gm),
        optionHelp(connector[role]!.options.type.fields).map(({ name }) =>
          name
        ),
        title,
      );
    }
  }
});
