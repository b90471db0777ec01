/** Opens the writer of a binary format for a sink of files or objects. */
import {
  binaryFormat,
  type BinaryName,
  type FileWriter,
} from "../../formats/binary_format.ts";
import type { PageCompression } from "../../formats/format.ts";
import type { StageContext } from "../contract.ts";
import { localSchema, usable } from "./local_schema.ts";
import type { FileSchemaChoice } from "./options.ts";
import { Registry } from "./registry.ts";

interface Options {
  readonly value_schema: FileSchemaChoice | undefined;
  readonly compression: PageCompression | undefined;
}

/**
 * Returns a function that gives the writer for the next batch. That writer has the latest schema of a
 * registry. Both throw FailedPrecondition if the schema cannot be used.
 */
export async function fileWriters(
  name: BinaryName,
  { value_schema: choice, compression }: Options,
  stage: StageContext,
): Promise<() => Promise<FileWriter>> {
  const format = await binaryFormat(name);
  if (choice?.registry) {
    const { registry: options, subject } = choice;
    const latest = () =>
      usable({ subject }, async () => {
        const registry = new Registry(options);
        const { schema } = await registry.bySubject(subject!).finally(() =>
          registry.close()
        );
        if (schema.type === "avro") return format.writer(schema, compression);
        throw new Error(`it must be Avro, found ${schema.type}`);
      });
    await latest();
    return latest;
  }
  const schema = choice &&
    await localSchema({ ...choice, type: "avro" }, stage);
  const writer = await usable(
    choice ?? {},
    () => format.writer(schema, compression),
  );
  return () => Promise.resolve(writer);
}
