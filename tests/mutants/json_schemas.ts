/** Faults in the references, numbers and drafts of JSON Schema. */
import type { Mutant } from "./mutant.ts";

export const jsonSchemaMutants: readonly Mutant[] = [{
  name: "JSON Schema: a reference is read from the folder of the first file",
  edits: [{
    file: "lib/connectors/shared/formats/json_schema/files.ts",
    from: "posix.dirname(path)",
    to: "folder",
  }],
  job: "lib/connectors/shared/schemas/json_files",
}, {
  name: "JSON Schema: a reference may leave the granted folders",
  edits: [{
    file: "lib/connectors/shared/schemas/local_schema.ts",
    from: 'name), stage, "reference")',
    to: 'name), { ...stage, dirs: undefined }, "reference")',
  }],
  job: "lib/connectors/shared/schemas/json_files",
}, {
  name: "JSON Schema: cells get no types from a registry's references",
  edits: [{
    file: "lib/connectors/shared/formats/json_schema/messages.ts",
    from: "schema.references.size === 0",
    to: "true",
  }],
  job: "lib/connectors/shared/schemas/json_files",
}, {
  name: "JSON Schema: long numbers are compared as doubles",
  edits: [{
    file: "lib/connectors/shared/formats/json_schema/exact_values.ts",
    from: "this.#found.push({ holder, name, text });",
    to: "",
  }],
  job: "lib/connectors/shared/formats/json_schema",
}, {
  name: "JSON Schema: the long numbers of a schema are rounded",
  edits: [{
    file: "lib/connectors/shared/formats/json_schema/documents.ts",
    from: "return isLong ?",
    to: "return false ?",
  }],
  job: "lib/connectors/shared/formats/json_schema",
}, {
  name: "JSON Schema: multipleOf divides doubles",
  edits: [{
    file: "lib/connectors/shared/formats/json_schema/decimals.ts",
    from: "units / factor === value && units % stepUnits === 0",
    to: "Number.isInteger(value / Number(stepText))",
  }],
  job: "lib/connectors/shared/formats/json_schema",
}, {
  name: "JSON Schema: a schema without a draft loses its newer rules",
  edits: [{
    file: "lib/connectors/shared/formats/json_schema/keywords.ts",
    from: "{ ignored: new Set(), hasLoneRef",
    to: "{ ignored: ignoredByDraft7, hasLoneRef",
  }],
  job: "lib/connectors/shared/formats/json_schema",
}, {
  name: "JSON Schema: nullable needs a type",
  edits: [{
    file: "lib/connectors/shared/formats/json_schema/ajv_form.ts",
    from: "delete rules.nullable;",
    to: "",
  }],
  job: "lib/connectors/shared/formats/json_schema",
}, {
  name: "JSON Schema: a needless escape spoils a pattern",
  edits: [{
    file: "lib/connectors/shared/formats/json_schema/validator.ts",
    from: "return runtimePattern(source, flags);",
    to: "return new RegExp(source, flags);",
  }],
  job: "lib/connectors/shared/formats/json_schema",
}, {
  name: "JSON Schema: an embedded id is not found",
  edits: [{
    file: "lib/connectors/shared/formats/json_schema/documents.ts",
    from: "url === resource.url",
    to: "true",
  }],
  job: "lib/connectors/shared/formats/json_schema",
}, {
  name: "JSON Schema: a dynamic reference ignores its scope",
  edits: [{
    file: "lib/connectors/shared/formats/json_schema/linker.ts",
    from: "return isDynamic ?",
    to: "return false ?",
  }],
  job: "lib/connectors/shared/formats/json_schema",
}];
