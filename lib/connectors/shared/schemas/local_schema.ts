/** Reads a schema that the options give as a file or a text, with the files that it imports. */
import { dirname, join } from "node:path";
import { Code, ConveyorError, messageOf, quote } from "../../../base/errors.ts";
import {
  messageFormat,
  type Schema,
  type SchemaType,
} from "../formats/message_codec.ts";
import type { StageContext } from "../contract/contract.ts";
import { grantedPath, type Way } from "../files/granted_path.ts";
import { schemaBytesMax, schemaReferencesMax } from "./limits.ts";
import { mappingOf, type SchemaChoice } from "./options.ts";

/** Throws FailedPrecondition. */
export async function localSchema(
  choice: SchemaChoice,
  stage: StageContext,
): Promise<Schema> {
  const { file, text, type = typeOfName(file ?? "") } = choice;
  const format = await messageFormat(type);
  const imported = new Map<string, Schema | undefined>();
  const names = new Set<string>();
  const read = (name: string): string => {
    if (file === undefined) throw new Error('an import needs "file"');
    if (names.add(name).size > schemaReferencesMax) {
      throw new Error(`it imports more than ${schemaReferencesMax} files`);
    }
    return textOf(join(dirname(file), name), stage, "reference");
  };
  const importOf = (name: string): Schema => {
    const known = imported.get(name);
    if (known) return known;
    if (imported.has(name)) throw new Error(`${quote(name)} imports itself`);
    imported.set(name, undefined);
    const found = schemaOf(read(name));
    imported.set(name, found);
    return found;
  };
  const schemaOf = (text: string): Schema => ({
    type,
    text,
    references: new Map(
      format.imports?.(text).map((name) => [name, importOf(name)]),
    ),
  });
  return await usable(choice, async () => {
    const own = text ?? textOf(file!, stage, "link");
    const whole = await format.withFiles?.(own, read) ?? own;
    return { ...schemaOf(whole), mapping: mappingOf(choice) };
  });
}

/** Runs a step that needs the chosen schema. If the schema is at fault, records must wait. */
export async function usable<T>(
  { file, subject }: SchemaChoice,
  step: () => T | Promise<T>,
): Promise<T> {
  try {
    return await step();
  } catch (error) {
    if (error instanceof ConveyorError) throw error;
    const name = file ?? subject;
    throw new ConveyorError(
      Code.FailedPrecondition,
      `Cannot use the schema${name ? ` ${JSON.stringify(name)}` : ""}: ${
        messageOf(error)
      }`,
    );
  }
}

function typeOfName(file: string): SchemaType {
  if (/\.proto$/i.test(file)) return "protobuf";
  return /\.json$/i.test(file) ? "json" : "avro";
}

function textOf(file: string, stage: StageContext, way: Way): string {
  const path = grantedPath(file, stage, way);
  const { isFile, size } = Deno.statSync(path);
  if (isFile && size <= schemaBytesMax) {
    return new TextDecoder().decode(Deno.readFileSync(path));
  }
  throw new Error(
    `${quote(file)} must be a file of at most ${schemaBytesMax >> 20} MiB`,
  );
}
