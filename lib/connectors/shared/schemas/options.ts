/** The options of connectors whose messages can be Avro, Protobuf or JSON with a schema. */
import { type Mapping, schemaTypes } from "../formats/message_codec.ts";
import type { Uses } from "../contract/facts.ts";
import {
  basicLoginFields,
  clientConflict,
  clientFields,
} from "../http/http_options.ts";
import { hasPlaceholder } from "../placeholders/template.ts";
import {
  choice,
  flag,
  group,
  hostOf,
  integer,
  list,
  optional,
  text,
  type ValueOf,
  type ValuesOf,
} from "../contract/option.ts";

const registryFields = {
  ...clientFields({
    url: "The URL of a registry with Confluent's interface.",
    headers: 'Such as `{ Authorization: "Bearer ${env:TOKEN}" }`.',
  }),
  ...basicLoginFields,
};

const registry = group({
  ...registryFields,
  ignore_rules: optional(
    list(text()),
    "The names of [rules](schemas.md#rules) that cause no refusal.",
  ),
}, clientConflict);

const firstBranch = optional(
  flag,
  "A sink takes the first branch of an Avro union that fits, also if several records fit.",
  { unset: "false" },
);

const localFields = {
  file: optional(
    text(),
    "A file with the schema, which each router reads when the stage starts.",
  ),
  text: optional(text(), "The schema itself, in place of `file`."),
};

const schema = group({
  ...localFields,
  type: optional(choice(...schemaTypes), "The language of `file` or `text`.", {
    unset: "`protobuf` for `.proto`, `json` for `.json`, else `avro`",
  }),
  message: optional(text(), "The type of a Protobuf schema to use.", {
    unset: "for a sink with a registry the type of the record, else the first",
  }),
  subject: optional(text(), "The subject in the registry.", {
    unset:
      "for a sink, [`TOPIC-value` or `TOPIC-key`](schemas.md#subjects-and-versions)",
  }),
  version: optional(integer(1, 2 ** 31 - 1), "The version of the subject.", {
    unset: "the latest",
  }),
  base64: optional(
    flag,
    "Avro's `uuid` on `fixed`, `duration` and `big-decimal` are [Base64](schemas.md#values), for a target that has them as bytes.",
    { unset: "`false`" },
  ),
  first_branch: firstBranch,
  unpack: optional(
    flag,
    "A source gives `Any` and `FieldMask` as Protobuf's JSON mapping does.",
    { unset: "false" },
  ),
}, (given) => {
  const { file, text, type, version } = given;
  if (file !== undefined && text !== undefined) return oneOfBoth;
  if (isLocal(given)) {
    return version === undefined
      ? undefined
      : 'has "version", but "file" or "text" is the schema';
  }
  return type && 'has "type", which needs "file" or "text"';
});

const oneOfBoth = 'must have either "file" or "text"';

export const schemaFields = {
  registry: optional(
    registry,
    "Values have Confluent's framing, with the id of their schema.",
  ),
  value_schema: optional(schema, "The schema of the values."),
};

export const keyedSchemaFields = {
  ...schemaFields,
  key_schema: optional(
    schema,
    "Keys have a schema too. It has the options of `value_schema`, and `{}` is enough with a registry.",
    { unset: "keys are bytes" },
  ),
};

/** For a sink of files that have their schema. */
export const fileSchemaField = optional(
  group(
    {
      ...localFields,
      registry: optional(
        group(registryFields, clientConflict),
        "For `parquet`: a registry that has the schema.",
      ),
      subject: optional(
        text(),
        "The subject in `registry`, such as `orders-value`.",
      ),
      base64: optional(
        flag,
        "For `parquet`: `uuid` on `fixed`, `duration` and `big-decimal` are columns of bytes, for a folder that has them so.",
        { unset: "false" },
      ),
      first_branch: firstBranch,
    },
    ({ file, text, registry, subject }) => {
      if ([file, text, registry].filter(Boolean).length !== 1) {
        return 'must have one of "file", "text" and "registry"';
      }
      return !registry === !subject
        ? undefined
        : 'must have both "registry" and "subject", or neither';
    },
  ),
  "The Avro schema of the rows. Required for `avro`.",
  { unset: "inferred for `parquet`" },
);

export type FileSchemaChoice =
  & Pick<SchemaChoice, "file" | "text" | "subject" | "base64" | "first_branch">
  & {
    readonly registry?: RegistryOptions | undefined;
  };

export type RegistryOptions = ValuesOf<typeof registryFields> & {
  readonly ignore_rules?: readonly string[] | undefined;
};
export type SchemaChoice = Partial<ValueOf<typeof schema>>;

export interface SchemaOptions {
  readonly registry?: RegistryOptions | undefined;
  readonly value_schema?: SchemaChoice | undefined;
  readonly key_schema?: SchemaChoice | undefined;
}

export function isLocal({ file, text }: SchemaChoice): boolean {
  return file !== undefined || text !== undefined;
}

export function mappingOf(
  { base64, first_branch, unpack }: SchemaChoice,
): Mapping {
  return { base64, first_branch, unpack };
}

export function hasSchema(options: unknown): boolean {
  const { registry, value_schema, key_schema } = options as SchemaOptions;
  return (registry ?? value_schema ?? key_schema) !== undefined;
}

export function schemaConflict(options: SchemaOptions): string | undefined {
  if (options.registry) return undefined;
  const name = (["value_schema", "key_schema"] as const).find((name) => {
    const given = options[name];
    return given && (!isLocal(given) || given.subject !== undefined);
  });
  return name &&
    `has a "${name}" that needs "registry"; without one, set only its "file" or "text"`;
}

/** Adds the registry and the files of the schemas. */
export function withSchemaUses(
  { value_schema, key_schema, registry = value_schema?.registry }:
    & SchemaOptions
    & { readonly value_schema?: FileSchemaChoice | undefined },
  { hosts = [], paths = [] }: Uses,
): Uses {
  const files = [value_schema, key_schema].flatMap((each) => each?.file ?? []);
  return {
    hosts: registry ? [...hosts, hostOf(registry.url)] : hosts,
    paths: [...paths, ...files],
  };
}

/** The default subjects of a registry begin with the name in the option `name`, so they need one name. */
export function subjectConflict(
  [name, template]: readonly [string, string],
  { registry, value_schema, key_schema }: SchemaOptions,
): string | undefined {
  return registry && hasPlaceholder(template) &&
      (!value_schema?.subject || key_schema && !key_schema.subject)
    ? `has a placeholder in "${name}", so each schema needs a "subject"`
    : undefined;
}
