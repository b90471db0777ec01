/**
 * The JSON Schema of a pipeline file, for editors. It accepts all that `readForm` and the short forms
 * accept. It checks names and types, and leaves the rules between fields to `apply`.
 */
import { invariant } from "../../../base/invariant.ts";
import { buffers, connectors } from "../../../connectors/connectors.ts";
import { Enum, type Field, Type } from "../../../../proto/declarations.ts";
import { schema } from "../../../../proto/schema.ts";
import {
  fieldName,
  isRequired,
  offeredNames,
  valueName,
} from "../../../../clients/forms/form_names.ts";
import type { Call } from "../../command.ts";
import {
  connectorSchema,
  durationSchema,
  type JsonSchema,
  orNull,
  referencePattern,
} from "./connector_schema.ts";
import { pipelineType } from "../../../pipelines/files/pipeline_file.ts";
import { withoutRepeats } from "./short_schema.ts";

const addressType = schema.lookupType("conveyor.router.ServiceAddress");

export function printSchema({ say }: Call): void {
  say(schemaText());
}

/** One line, because only editors read it, and it lies in the users' repositories. */
export function schemaText(): string {
  return JSON.stringify(withoutRepeats(pipelineSchema()));
}

/** The schemas of messages, by name. */
type Definitions = Record<string, JsonSchema>;

export function pipelineSchema(): JsonSchema {
  const definitions: Definitions = {};
  const pipeline = referenceTo(pipelineType, definitions);
  return {
    $schema: "http://json-schema.org/draft-07/schema#",
    title: "Conveyor pipeline",
    anyOf: [pipeline, { type: ["array", "null"], items: pipeline }],
    definitions,
  };
}

function referenceTo(type: Type, definitions: Definitions): JsonSchema {
  if (!(type.name in definitions)) {
    // A condition contains conditions, so the name is taken first.
    definitions[type.name] = {};
    definitions[type.name] = messageSchema(type, definitions);
  }
  return { $ref: `#/definitions/${type.name}` };
}

function messageSchema(type: Type, definitions: Definitions): JsonSchema {
  const properties: Definitions = {};
  // Editors do not suggest patterns, so they offer each field in one spelling.
  const patternProperties: Definitions = {};
  for (const field of type.fields) {
    // Only routers set it.
    if (field.name === "shownId") continue;
    const name = fieldName(field.name);
    const own = orNull(fieldSchema(field, definitions));
    properties[name] = own;
    if (name !== field.name) patternProperties[`^${field.name}$`] = own;
  }
  const long = {
    type: "object",
    properties,
    patternProperties,
    required: type.fields.filter(isRequired).map(({ name }) => fieldName(name)),
    additionalProperties: false,
  };
  const texts = { type: ["array", "string"], items: { type: "string" } };
  const orText = { ...long, type: ["object", "string"] };
  switch (type.name) {
    case "PipelineConfig":
      return { ...long, required: ["id"] };
    case "Edge":
      return { ...orText, pattern: "->" };
    case "Stage":
      properties["replaces_by"] = orNull(texts);
      patternProperties["^replacesBy$"] = orNull(texts);
      properties["parallelism"] = {
        anyOf: [properties["parallelism"]!, { enum: ["auto"] }],
      };
      for (const name of ["source", "transform", "lookup_service", "sink"]) {
        properties[name] = {
          anyOf: [{ type: "string" }, properties["address"]!],
        };
      }
      patternProperties["^lookupService$"] = properties["lookup_service"]!;
      return long;
    case "ServiceAddress":
      return { ...long, required: ["url"] };
    case "DedupeConfig": {
      const required = ["key", "within"];
      return { ...long, properties: { ...properties, key: texts }, required };
    }
    case "LookupConfig": {
      referenceTo(addressType, definitions);
      const { partitions: _, ...address } = definitions["ServiceAddress"]!
        .properties as Definitions;
      return { ...orText, properties: { ...properties, ...address } };
    }
    case "FunctionConfig":
      return {
        ...orText,
        properties: { ...properties, file: { type: "string" } },
      };
    default:
      return long;
  }
}

function fieldSchema(field: Field, definitions: Definitions): JsonSchema {
  const value = valueSchema(field, definitions);
  if (field.repeated) return { type: "array", items: value };
  return field.keyType
    ? { type: "object", additionalProperties: value }
    : value;
}

function valueSchema(
  { name, type, resolvedType }: Field,
  definitions: Definitions,
): JsonSchema {
  if (resolvedType instanceof Enum) return enumSchema(resolvedType);
  switch (resolvedType?.name ?? type) {
    case "ConnectorConfig":
      return connectorSchema(name === "buffer" ? buffers : connectors);
    case "Duration":
      return durationSchema;
    case "string":
      return { type: "string" };
    case "bool":
      return { type: "boolean" };
    case "float":
      return { type: ["number", "string"], pattern: referencePattern };
    case "uint32":
    case "uint64":
      return {
        type: ["integer", "string"],
        minimum: 0,
        pattern: `^\\d+$|${referencePattern}`,
      };
    default:
      invariant(resolvedType instanceof Type, `the type ${type} has no schema`);
      return referenceTo(resolvedType, definitions);
  }
}

/** Editors suggest the usual names. A file can also have the prefix, any case, or the number. */
function enumSchema(type: Enum): JsonSchema {
  const names = Object.values(type.values).map((it) => valueName(type, it));
  const anyCase = [...names, ...Object.keys(type.values)].join("|").replace(
    /[a-z]/gi,
    (letter) => `[${letter.toLowerCase()}${letter.toUpperCase()}]`,
  );
  return {
    anyOf: [
      { enum: offeredNames(type) },
      {
        type: ["string", "integer"],
        pattern: `^(${anyCase})$`,
        minimum: 0,
        maximum: Math.max(...Object.values(type.values)),
      },
    ],
  };
}
