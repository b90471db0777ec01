/** The part of Standard Schema, version 1, that the kit uses. */

/** A schema of Zod, Valibot, ArkType or another library with Standard Schema. `Json` is its output. */
export interface StandardSchema<Json = unknown> {
  /** The properties that all such libraries share. */
  readonly "~standard": {
    readonly validate: (value: unknown) => SchemaResult | Promise<SchemaResult>;
    readonly types?: { readonly output: Json } | undefined;
  };
}

/** The answer of a schema. */
export interface SchemaResult {
  /** The output, if the value is valid. */
  readonly value?: unknown;
  /** The broken rules, if the value is invalid. */
  readonly issues?: readonly SchemaIssue[] | undefined;
}

/** A rule of a schema that a value breaks. */
export interface SchemaIssue {
  /** The rule. */
  readonly message: string;
  /** The names that lead to the field. */
  readonly path?:
    | readonly (PropertyKey | { readonly key: PropertyKey })[]
    | undefined;
}

/** The option `schema` of transforms, sinks and lookups. */
export interface SchemaOption<Json = unknown> {
  /**
   * Checks and types `json`. The function gets the output of the schema, with its defaults and
   * conversions. A record that fails becomes a dead letter at once, and the function does not get it.
   * @default no check
   */
  readonly schema?: StandardSchema<Json> | undefined;
}
