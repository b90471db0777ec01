/** Bugs that would misread a time, an empty cell or a settings file, or delete a table's history. */
import type { Mutant } from "./mutant.ts";

const times = "lib/records/pipeline/expression_times.ts";
const timesJob = "lib/records/pipeline/expression_times";
const expression = "lib/records/pipeline/expression.ts";
const emptiesJob = "lib/records/pipeline/empty_texts";
const settings = "lib/cli/config_file.ts";
const settingsJob = "lib/cli/config_file";

export const conditionInputMutants: readonly Mutant[] = [{
  name: "inputs: a time with microseconds and an offset fails",
  edits: [{ file: times, from: '"$1"', to: '"$&"' }],
  job: timesJob,
  filter: "a long fraction",
}, {
  name: "inputs: the hour of a zone depends on the machine's zone",
  edits: [{
    file: times,
    from: "time.getUTCHours()",
    to: "new Date(time.toISOString().slice(0, -1)).getHours()",
  }],
  job: timesJob,
  filter: "the machine's zone",
}, {
  name: "inputs: each record makes a formatter for its zone",
  edits: [{ file: times, from: "if (cached) return cached;", to: "" }],
  job: timesJob,
  filter: "one formatter",
}, {
  name: "inputs: the formatters of zones have no bound",
  edits: [{ file: times, from: "formatters.clear();", to: ";" }],
  job: timesJob,
  filter: "one formatter",
}, {
  name: "inputs: an empty cell is 0 without a warning",
  edits: [{
    file: expression,
    from: "record.emptyAsZero = empties.found;",
    to: "",
  }],
  job: emptiesJob,
}, {
  name: "inputs: a condition that tests for an empty cell has a warning",
  edits: [{
    file: expression,
    from: "empties.needsZero(() => program(record.variables))",
    to: "true",
  }],
  job: emptiesJob,
}, {
  name: "inputs: settings in UTF-16 are refused",
  edits: [{
    file: settings,
    from: "TextDecoder(encoding)",
    to: "TextDecoder()",
  }],
  job: settingsJob,
}, {
  name: "inputs: settings with CR line ends are ignored",
  edits: [{ file: settings, from: "withoutLoneCr(text)", to: "text" }],
  job: settingsJob,
}, {
  name: "inputs: a setting in Windows-1252 names another folder",
  edits: [{ file: settings, from: "if (isValidText(bytes))", to: "if (true)" }],
  job: settingsJob,
}, {
  name: "iceberg: the sink expires snapshots against the table's own rule",
  edits: [{
    file: "lib/command/init/templates.ts",
    from: " or has_own_retention(table):",
    to: ":",
  }],
  job: "connectors/iceberg/sink",
  filter: "a SQLite catalog",
}];
