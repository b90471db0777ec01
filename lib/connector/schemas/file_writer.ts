/** Opens the writer of a binary format for a sink of files or objects. */
import {
  binaryFormat,
  type BinaryName,
  type FileWriter,
} from "../../formats/binary_format.ts";
import type { StageContext } from "../contract.ts";
import { localSchema, usable } from "./local_schema.ts";
import type { SchemaOptions } from "./options.ts";

/** Throws FailedPrecondition if the schema cannot be used. */
export async function fileWriter(
  name: BinaryName,
  { value_schema: choice = {} }: SchemaOptions,
  stage: StageContext,
): Promise<FileWriter> {
  const format = await binaryFormat(name);
  const schema = await localSchema({ ...choice, type: "avro" }, stage);
  return await usable(choice, () => format.writer(schema));
}
