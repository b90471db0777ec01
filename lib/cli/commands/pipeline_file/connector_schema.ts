/** The JSON Schema of `connector` and `buffer` in a pipeline file. */
import {
  type Connector,
  namesOf,
  rolesOf,
} from "../../../connectors/shared/contract/definition.ts";
import type {
  Field,
  OptionType,
} from "../../../connectors/shared/contract/option.ts";
import { plainFieldNames } from "../../../core/records/field.ts";
import { Faults } from "../../../core/topology/faults.ts";
import { durationPattern } from "../../../../proto/time_text.ts";
import { withoutLinks } from "../connectors/option_help.ts";

export interface JsonSchema {
  readonly type?: string | readonly string[];
  readonly enum?: readonly unknown[];
  readonly [keyword: string]: unknown;
}

/** A number or a time can be a reference. */
export const referencePattern = "\\$\\{(env|file):[^}]+\\}";

export const durationSchema: JsonSchema = {
  type: "string",
  pattern: `${durationPattern.source}|${referencePattern}`,
};

/** One name with its options, or only the name if no option is required. */
export function connectorSchema(connectors: readonly Connector[]): JsonSchema {
  const named: JsonSchema = {
    type: "object",
    properties: Object.fromEntries(
      connectors.flatMap((connector) =>
        namesOf(connector).map((name) => [name, optionsSchema(connector)])
      ),
    ),
    additionalProperties: false,
    minProperties: 1,
    maxProperties: 1,
  };
  const bare = connectors.filter(needsNoOptions).flatMap(namesOf);
  return bare.length === 0 ? named : { anyOf: [named, { enum: bare }] };
}

/** In a file, null means that the field is left out. */
export function orNull(schema: JsonSchema): JsonSchema {
  if (schema.enum) return { ...schema, enum: [...schema.enum, null] };
  if (schema.type) return { ...schema, type: [schema.type, "null"].flat() };
  return { anyOf: [schema, { type: "null" }] };
}

/** The edges decide the role of a stage, and a schema cannot follow them. So either role may fit. */
function optionsSchema(connector: Connector): JsonSchema {
  const types = new Set(
    rolesOf(connector).map((role) => connector[role]!.options.type),
  );
  const anyOf = Array.from(types, typeSchema);
  const schema = anyOf.length === 1 ? anyOf[0]! : { anyOf };
  return {
    description: connector.summary,
    ...needsNoOptions(connector) ? orNull(schema) : schema,
  };
}

function needsNoOptions(connector: Connector): boolean {
  return rolesOf(connector).some((role) => {
    const faults = new Faults();
    connector[role]!.options.read({}, "", faults);
    return faults.none;
  });
}

function fieldSchema(field: Field): JsonSchema {
  const schema = typeSchema(field.type);
  return {
    description: withoutLinks(
      [
        field.help,
        field.unset && `Default: ${field.unset}.`,
        field.secret && "Write this secret as `${env:NAME}` or `${file:PATH}`.",
      ].filter(Boolean).join(" "),
    ),
    ...field.default !== undefined && { default: field.default },
    ...field.required ? schema : orNull(schema),
  };
}

function typeSchema({ hasShorthand, ...type }: OptionType): JsonSchema {
  if (hasShorthand) {
    const long = type.kind === "list" ? "array" : "object";
    return { ...typeSchema(type), type: [long, "string"] };
  }
  switch (type.kind) {
    case "text":
      // Any text can refer to a secret, so it has no pattern.
      return { type: "string" };
    case "flag":
      return { type: "boolean" };
    case "duration":
      return durationSchema;
    case "scalar":
      return {
        type: ["string", "number", ...type.takesFlag ? ["boolean"] : []],
      };
    case "part":
      return {
        type: "string",
        pattern: `^((json|metadata)\\..+|${plainFieldNames.join("|")})$`,
      };
    case "integer":
      return {
        type: ["integer", "string"],
        minimum: type.min,
        maximum: type.max,
        pattern: referencePattern,
      };
    case "choice":
      return { enum: type.names };
    case "list":
      return { type: "array", items: typeSchema(type.item), minItems: 1 };
    case "mapping":
      return { type: "object", additionalProperties: typeSchema(type.item) };
    case "group": {
      const fields = Object.entries(type.fields);
      return {
        type: "object",
        properties: Object.fromEntries(
          fields.map(([name, field]) => [name, fieldSchema(field)]),
        ),
        required: fields.flatMap(([name, { required }]) =>
          required ? [name] : []
        ),
        additionalProperties: false,
      };
    }
    default:
      return type satisfies never;
  }
}
