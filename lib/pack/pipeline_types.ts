/**
 * Writes the types of a pipeline's short form, from the schema that editors use for files. The types
 * have only the usual spelling of each name. `deno task options` runs this file.
 */
import { resolve } from "node:path";
import {
  type JsonSchema,
  referencePattern,
} from "../cli/commands/pipeline_file/connector_schema.ts";
import { pipelineSchema } from "../cli/commands/pipeline_file/pipeline_schema.ts";
import { fieldName } from "../../clients/forms/form_names.ts";
import { checkout, readSource, writeFile } from "./package_files.ts";

export const typesPath = "clients/forms/pipeline.ts";

interface Schema extends JsonSchema {
  readonly $ref?: string;
  readonly anyOf?: readonly Schema[];
  readonly items?: Schema;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly additionalProperties?: Schema | false;
  readonly required?: readonly string[];
  readonly description?: string;
  readonly pattern?: string;
}

const definitions = pipelineSchema().definitions as Record<string, Schema>;
const messages = readSource("proto/messages/router.ts");

/** The exported types by their message. All other types stand where they are used. */
const exported: Readonly<Record<string, readonly [name: string, doc: string]>> =
  {
    PipelineConfig: [
      "Pipeline",
      "A pipeline, with the names and values of a pipeline file.",
    ],
    Stage: ["PipelineStage", "A stage of a `Pipeline`."],
    Condition: [
      "PipelineCondition",
      "The condition of an edge or of a routing rule.",
    ],
    ServiceAddress: [
      "PipelineAddress",
      "The address of a service that needs no registration.",
    ],
    ConnectorConfig: [
      "PipelineConnector",
      "One connector with its options, or only its name.",
    ],
  };

export function pipelineTypes(): string {
  const types = Object.entries(exported).map(([message, [name, doc]]) => {
    const schema = definitions[message] ??
      definitions.Stage!.properties!.connector!;
    return `/** ${doc} */\nexport type ${name} = ${typeOf(schema, message)};\n`;
  });
  return [
    '// deno-fmt-ignore-file\n// Written by "deno task options". Do not edit.\n',
    ...types,
  ].join("\n");
}

function typeOf(schema: Schema, message?: string): string {
  if (schema.$ref) {
    const name = schema.$ref.split("/").at(-1)!;
    return exported[name]?.[0] ?? typeOf(definitions[name]!, name);
  }
  // The other choice of an enum has its rare spellings.
  const values = schema.enum ?? schema.anyOf?.[0]?.enum;
  const choices = values?.map((each) => JSON.stringify(each)) ??
    schema.anyOf?.map((each) => typeOf(each)) ??
    [schema.type!].flat().map((kind) => kindOf(kind, schema, message));
  return [...new Set(choices)].filter((each) => each && each !== "null").join(
    " | ",
  );
}

function kindOf(kind: string, schema: Schema, message?: string): string {
  switch (kind) {
    case "integer":
      return "number";
    case "string": {
      const isNumber = schema.pattern?.endsWith(referencePattern) &&
        /integer|number/.test(`${schema.type}`);
      return isNumber ? "`\\${${string}}`" : "string";
    }
    case "array":
      return `ReadonlyArray<${typeOf(schema.items!)}>`;
    case "object":
      return objectOf(schema, message);
    default:
      return kind;
  }
}

function objectOf(
  { properties = {}, additionalProperties: item, required = [] }: Schema,
  message?: string,
): string {
  if (item) return `{ [name: string]: ${typeOf(item)} }`;
  const docs = docsOf(message);
  const fields = Object.entries(properties).flatMap(([name, field]) => {
    const type = message && name === "connector"
      ? exported.ConnectorConfig![0]
      : typeOf(field);
    const doc = [
      field.description ?? docs.get(name),
      "default" in field && `@default ${JSON.stringify(field.default)}`,
    ].filter(Boolean).join(" ").replaceAll("*/", "*\\/");
    return [
      ...doc ? [`/** ${doc} */`] : [],
      required.includes(name)
        ? `${name}: ${type};`
        : `${name}?: ${type} | undefined;`,
    ];
  });
  if (fields.length === 0) return "{ [name: string]: never }";
  return `{\n${fields.join("\n").replace(/^/gm, "  ")}\n}`;
}

/** The comments of a message's fields, by their names in files. */
function docsOf(message = ""): ReadonlyMap<string, string> {
  const [body = ""] =
    new RegExp(`^export interface ${message} \\{[^]*?^\\}`, "m").exec(
      messages,
    ) ?? [];
  return new Map(
    body.matchAll(/\/\*\*([^]*?)\*\/\s+(\w+)/g).map((
      [, doc, name],
    ) => [fieldName(name!), doc!.replace(/\n\s+\*/g, "").trim()]),
  );
}

if (import.meta.main) writeFile(resolve(checkout, typesPath), pipelineTypes());
