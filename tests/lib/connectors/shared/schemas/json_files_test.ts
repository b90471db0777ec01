/** A JSON Schema in several files, at a source, a sink and a registry. */
import { assert, assertEquals, assertNotEquals } from "@std/assert";
import { dirname } from "node:path";
import { Code } from "../../../../../lib/base/errors.ts";
import { unreadableType } from "../../../../../lib/base/unreadable_type.ts";
import { format } from "../../../../../lib/connectors/shared/formats/json_schema/messages.ts";
import { localSchema } from "../../../../../lib/connectors/shared/schemas/local_schema.ts";
import { bytesOf, stageOf } from "../../../../fixtures/drivers/direct_stage.ts";
import { schemaOf } from "../../../../fixtures/formats/schema_samples.ts";
import { assertWaits, Topic } from "../../../../fixtures/mocks/memory_topic.ts";
import { MockRegistry } from "../../../../fixtures/mocks/mock_registry.ts";
import { inFolder } from "../../../../fixtures/process/in_folder.ts";

function write(folder: string, files: Record<string, object | string>): void {
  for (const [name, schema] of Object.entries(files)) {
    const text = typeof schema === "string" ? schema : JSON.stringify(schema);
    Deno.mkdirSync(dirname(`${folder}/${name}`), { recursive: true });
    Deno.writeTextFileSync(`${folder}/${name}`, text);
  }
}

/** Two files have the same name, two refer to each other, and the drafts differ. */
const orderFiles = {
  "order.json": {
    $schema: "http://json-schema.org/draft-07/schema#",
    $id: "https://example.com/order.json",
    properties: {
      id: { $ref: "common.json" },
      to: { $ref: "./my%20parts/place.json#/$defs/place" },
    },
    definitions: { unused: { $ref: "missing.json" } },
  },
  "common.json": '{"type":"integer","maximum":9007199254740993}',
  "my parts/place.json": {
    $defs: {
      place: {
        properties: {
          city: { $ref: "common.json" },
          at: { prefixItems: [{ type: "number" }] },
          last: { $ref: "../order.json" },
        },
      },
    },
  },
  "my parts/common.json": { type: "string" },
};
const valid = '{"id":9007199254740993,"to":{"city":"Graz","last":{"id":1}}}';
const invalid = [
  '{"id":9007199254740994}',
  '{"to":{"city":1}}',
  '{"to":{"at":["north"]}}',
  '{"to":{"last":{"id":"a"}}}',
];

Deno.test("a source checks messages by all files of a JSON Schema", () =>
  inFolder(async (folder) => {
    write(folder, orderFiles);
    const topic = new Topic();
    for (const json of [valid, ...invalid]) {
      topic.messages.push({ payload: bytesOf(json) });
    }
    const value_schema = { file: `${folder}/order.json` };
    const records = await topic.read({ value_schema });
    assertEquals(
      records.map(({ recordType }) => recordType === unreadableType),
      [false, ...invalid.map(() => true)],
    );
  }));

Deno.test("a sink registers the files as one schema, which has all their rules", () =>
  inFolder(async (folder) => {
    write(folder, orderFiles);
    await using mock = new MockRegistry();
    const registry = { url: mock.url };
    const topic = new Topic();
    for (const value_schema of [{ file: `${folder}/order.json` }, {}]) {
      await using sink = await topic.open({ registry, value_schema });
      const [first, ...others] = await sink.write([valid, ...invalid]);
      assertEquals(first, "ok");
      for (const each of others) assertNotEquals(each, "ok");
    }
    assertEquals([...mock.subjects.keys()], ["t-value"]);
    assertEquals(await topic.payloads({ registry }), [valid, valid]);
  }));

Deno.test("a JSON Schema that needs no other file keeps its text", async () => {
  const text = '{ "$ref": "#/$defs/a", "$defs": { "a": {} } }';
  const schema = await localSchema({ type: "json", text } as never, stageOf());
  assertEquals(schema.text, text);
});

Deno.test("a reference reads only what the schema itself may be", () =>
  inFolder(async (folder) => {
    write(folder, { "other/a.json": {}, "own/state/a.json": {} });
    const file = `${folder}/own/order.json`;
    const load = ($ref: string, dirs: string[]) => {
      write(folder, { "own/order.json": { $ref } });
      const privatePaths = [`${folder}/own/state`];
      return localSchema({ file } as never, {
        ...stageOf(),
        dirs,
        privatePaths,
      });
    };
    const refusals = [
      ["../other/a.json", "add the folder to --connector-dirs"],
      ["%2e%2e%2fother/a.json", "remove the reference"],
      ["state/a.json", "it holds a router's state"],
      ["missing.json", 'its $ref "missing.json" fails'],
      ["#/missing", "names no schema"],
      ["https://example.com/a.json", "refer to it by a relative path"],
      [`${folder}/other/a.json`, "refer to it by a relative path"],
    ] as const;
    for (const [$ref, words] of refusals) {
      await assertWaits(
        () => load($ref, [`${folder}/own`]),
        Code.FailedPrecondition,
        words,
      );
    }
    assert(await load("../other/a.json", [`${folder}/own`, `${folder}/other`]));
  }));

Deno.test("the types of cells come from the references of a JSON Schema too", () => {
  const schema = schemaOf("json", '{"properties":{"n":{"$ref":"n.json"}}}', {
    "n.json": '{"type":"integer"}',
  });
  const [column] = format.columns(schema, { isFramed: true });
  assertEquals(column?.type, { kind: "long" });
});
