/** Opens the writer of a binary format for a sink of files or objects. */
import { Code, ConveyorError } from "../../base/errors.ts";
import {
  binaryFormat,
  type BinaryName,
  type FileWriter,
} from "../../formats/binary_format.ts";
import type { PageCompression } from "../../formats/format.ts";
import type { Schema } from "../../formats/message_codec.ts";
import { basicType } from "../../table/basic_type.ts";
import { changedPaths, type DataType } from "../../table/data_type.ts";
import type { StageContext } from "../contract.ts";
import { digest } from "../digest.ts";
import { withCellsRead } from "./cell_rows.ts";
import { localSchema, usable } from "./local_schema.ts";
import type { FileSchemaChoice } from "./options.ts";
import { Registry } from "./registry.ts";

const widened =
  'Parquet column has a wider type than in the earlier files. Query them with union_by_name, or set "value_schema"';

interface Options {
  readonly value_schema: FileSchemaChoice | undefined;
  readonly compression: PageCompression | undefined;
  /** The place of the files. An inferred schema belongs to it. */
  readonly folder?: string | undefined;
  readonly bucket?: string;
  readonly prefix?: string;
}

/**
 * Returns a function that gives the writer for the next batch. That writer has the latest schema of a
 * registry, or the schema that the cluster has inferred so far. Both throw FailedPrecondition if the schema cannot be used.
 */
export async function fileWriters(
  name: BinaryName,
  { value_schema: choice, compression, folder, bucket, prefix }: Options,
  stage: StageContext,
): Promise<() => Promise<FileWriter>> {
  const format = await binaryFormat(name);
  const writerOf = (schema: Schema): Promise<FileWriter> =>
    withCellsRead(format.writer(schema, compression), schema);
  if (choice?.registry) {
    const { registry: options, subject } = choice;
    const latest = () =>
      usable({ subject }, async () => {
        const registry = new Registry(options);
        const { schema } = await registry.bySubject(subject!).finally(() =>
          registry.close()
        );
        if (schema.type === "avro") return await writerOf(schema);
        throw new Error(`it must be Avro, found ${schema.type}`);
      });
    await latest();
    return latest;
  }
  const { types } = stage;
  if (!choice && types) {
    const target = digest([folder ?? `${bucket}/${prefix}`]);
    return async () => {
      const { atSource, earlier } = await types.load(target);
      const known = { atSource: basicType(atSource), earlier };
      const writer = format.writer(undefined, compression, known);
      return keepingType(writer, async (type) => {
        if (!await types.keep(target, type)) return false;
        for (const column of changedPaths(known.earlier, type)) {
          stage.log.warn(widened, { column });
        }
        return true;
      });
    };
  }
  const schema = choice &&
    await localSchema({ ...choice, type: "avro" }, stage);
  const writer = await usable(
    choice ?? {},
    () => schema ? writerOf(schema) : format.writer(undefined, compression),
  );
  return () => Promise.resolve(writer);
}

/** The cluster gets a grown schema before any file has it. So all routers give a field the same type. */
function keepingType(
  writer: FileWriter,
  keep: (type: DataType) => Promise<boolean>,
): FileWriter {
  let kept: Promise<boolean> | undefined;
  return {
    ...writer,
    async file(rows) {
      if (await (kept ??= keep(writer.inferredType!()))) {
        return await writer.file(rows);
      }
      throw new ConveyorError(
        Code.Unavailable,
        "Another batch has given a new field another type, so this batch is encoded again",
      );
    },
  };
}
