/** Bugs that break `copy` for a target that has tables in a stored form. */
import type { Mutant } from "./mutant.ts";

const job = "integration/copy/earlier_targets";

export const earlierTargetMutants: readonly Mutant[] = [{
  name: "copy makes NULL of a text between SQLite files",
  job,
  filter: "a SQLite file",
  edits: [{
    file: "lib/cli/commands/copy/copy_pipeline.ts",
    from: "  if (keepsLooseValues(from, to, given)) return true;\n",
    to: "",
  }],
}, {
  name: "a copied unique index skips a new row",
  job: "integration/upkeep/runs",
  filter: "sqlite",
  edits: [{
    file: "lib/connectors/shared/sql/table.ts",
    from: " = options.copied?.skippingKey",
    to: "",
  }],
}, {
  name: "the user's unique index no longer skips a row",
  job: "integration/upkeep/runs",
  filter: "sqlite",
  edits: [{
    file: "lib/connectors/shared/sql/upkeep/upkeep.ts",
    from: ".skippingKey = undefined",
    to: ".skippingKey",
  }],
}, {
  name: "copy alters a table that values have typed",
  job: "integration/upkeep/others",
  filter: "values have typed",
  edits: [{
    file: "lib/connectors/shared/sql/upkeep/upkeep.ts",
    from: "if (isMadeFromValues(wanted, found, editor)) continue;",
    to: "",
  }],
}, {
  name: "copy drops a key that the user's table refers to",
  job: "integration/upkeep/others",
  filter: "refers to",
  edits: [{
    file: "lib/connectors/sqlite/editor.ts",
    from: "isKey && isReferred",
    to: "false && isReferred",
  }],
}, {
  name: "a reader's lock fails a copy whose rows have arrived",
  job: "integration/upkeep/others",
  filter: "a reader",
  edits: [{
    file: "lib/connectors/shared/sql/upkeep/upkeep.ts",
    from: "(builder, add).catch(asRefusal)",
    to: "(builder, add)",
  }],
}, {
  name: "a later copy rounds in a column that cannot change",
  job: "integration/upkeep/others",
  filter: "outlasts",
  edits: [{
    file: "lib/connectors/shared/sql/upkeep/upkeep.ts",
    from: "if (task.isRequired)",
    to: "if (false)",
  }],
}, {
  name: "a later copy drops the rule of a view",
  job: "integration/upkeep/others",
  filter: "outlasts",
  edits: [{
    file: "lib/connectors/postgres/sink/views.ts",
    from: "deptype = 'a'",
    to: "false",
  }],
}, {
  name: "a later copy changes a table that another run replaces",
  job: "integration/upkeep/runs",
  filter: "postgres",
  edits: [{
    file: "lib/connectors/postgres/replace/drafts.ts",
    from: "await drafts.open(prepare)",
    to: "await prepare?.(); await drafts.open()",
  }],
}, {
  name: "a later copy lets a unique index refuse an appended row",
  job: "integration/upkeep/runs",
  filter: "sqlite",
  edits: [{
    file: "lib/connectors/shared/sql/upkeep/steps.ts",
    from: "return primary || ",
    to: "return ",
  }],
}, {
  name: "a query between SQLite files makes text of numbers",
  job,
  filter: "a query between",
  edits: [{
    file: "lib/cli/commands/copy/copy_pipeline.ts",
    from: "mixed_columns: true",
    to: "mixed_columns: false",
  }],
}, {
  name: "a query between SQLite files makes hex of blobs",
  job,
  filter: "keeps blobs",
  edits: [{
    file: "lib/cli/commands/copy/copy_pipeline.ts",
    from: "mark_blobs: true",
    to: "mark_blobs: false",
  }],
}, {
  name: "copy abandons the table of an encoded name",
  job,
  filter: "encoded name",
  edits: [{
    file: "lib/cli/commands/copy/existing_target.ts",
    from: "  withFormerName,\n",
    to: "",
  }],
}, {
  name: "copy abandons the table of a child",
  job,
  filter: "PostgreSQL keeps",
  edits: [{
    file: "lib/cli/commands/copy/existing_target.ts",
    from: " withOwnTables,",
    to: "",
  }],
}, {
  name: "several connections mix the rows of a sorted view",
  job,
  filter: "PostgreSQL keeps",
  edits: [{
    file: "lib/connectors/postgres/sink/copied_lines.ts",
    from: "options.isOfView ||",
    to: "",
  }],
}, {
  name: "an error in JSON replaces a list of orders",
  job,
  filter: "an error in JSON",
  edits: [{
    file: "lib/connectors/file/error_answers.ts",
    from: "return !replacesRows;",
    to: "return true;",
  }],
}];
