/** Loads the schema that a user has chosen for a sink of binary files. */
import { binaryFormat, type BinaryName } from "../formats/binary_format.ts";
import type { Schema } from "../formats/message_codec.ts";
import type { StageContext } from "../contract/contract.ts";
import { localSchema, usable } from "./local_schema.ts";
import { type FileSchemaChoice, mappingOf } from "./options.ts";
import { Registry } from "./registry.ts";

/**
 * Returns a function that gives the schema for the next batch: for a registry, its latest. Both throw
 * FailedPrecondition if the format cannot use the schema.
 */
export async function fileSchemas(
  name: BinaryName,
  choice: FileSchemaChoice | undefined,
  stage: StageContext,
): Promise<(() => Promise<Schema>) | undefined> {
  if (!choice) return undefined;
  const format = await binaryFormat(name);
  const { registry: options, subject } = choice;
  if (!options) {
    const schema = await localSchema({ ...choice, type: "avro" }, stage);
    await usable(choice, () => format.writer(schema));
    return () => Promise.resolve(schema);
  }
  const latest = () =>
    usable({ subject }, async () => {
      const registry = new Registry(options);
      const { schema } = await registry.bySubject(subject!).finally(() =>
        registry.close()
      );
      if (schema.type !== "avro") {
        throw new Error(`it must be Avro, found ${schema.type}`);
      }
      const mapped = { ...schema, mapping: mappingOf(choice) };
      format.writer(mapped);
      return mapped;
    });
  await latest();
  return latest;
}
