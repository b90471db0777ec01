/** Bugs that would misread a time, an empty cell or a settings file, or delete a table's history. */
import type { Mutant } from "./mutant.ts";

const times = "lib/core/topology/expressions/expression_times.ts";
const timesJob = "lib/core/topology/expressions/expression_times";
const values = "lib/core/topology/expressions/time_values.ts";
const valuesJob = "lib/core/topology/expressions/time_values";
const settings = "lib/cli/settings/config_file.ts";
const settingsJob = "lib/cli/settings/config_file";

export const conditionInputMutants: readonly Mutant[] = [{
  name: "inputs: a time with microseconds and an offset fails",
  edits: [{
    file: values,
    from: "(?:\\.\\d+)?)?(?:[Zz]",
    to: "(?:\\.\\d{3})?)?(?:[Zz]",
  }],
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
  name: "inputs: an empty cell is 0",
  edits: [{
    file: "lib/core/topology/expressions/text_mismatch.ts",
    from: 'if (values[0] === "") return new Error(empty);',
    to: "",
  }],
  job: "lib/core/topology/expressions/text_mismatch",
}, {
  name: "inputs: timestamp() guesses the form of a text",
  edits: [{
    file: values,
    from: "if (!timeForm.test(text)) {",
    to:
      "if (!timeForm.test(text)) { if (Date.parse(text)) return secondsTime(Date.parse(text) / 1000);",
  }],
  job: valuesJob,
}, {
  name: "inputs: 30 February is a day",
  edits: [{ file: values, from: "date.getUTCMonth() === month", to: "true" }],
  job: valuesJob,
}, {
  name: "inputs: times within one millisecond are equal",
  edits: [{
    file: values,
    from: "unit = Math.floor(unit / 10)",
    to: "unit = unit > 1e6 ? unit / 10 : 0",
  }],
  job: timesJob,
  filter: "keep nanoseconds",
}, {
  name: "inputs: settings in UTF-16 are refused",
  edits: [{
    file: "lib/base/typed_text.ts",
    from: "getBOMEncoding(start) ?? ",
    to: "",
  }],
  job: settingsJob,
}, {
  name: "inputs: settings with CR line ends are ignored",
  edits: [{ file: settings, from: "withoutLoneCr(text)", to: "text" }],
  job: settingsJob,
}, {
  name: "inputs: a setting in Windows-1252 names another folder",
  edits: [{
    file: settings,
    from: "typedText(bytes)",
    to: "new TextDecoder().decode(bytes)",
  }],
  job: settingsJob,
}, {
  name: "iceberg: the sink expires snapshots against the table's own rule",
  edits: [{
    file: "lib/cli/commands/init/templates.ts",
    from: " or has_own_retention(table):",
    to: ":",
  }],
  job: "integration/iceberg/sink",
  filter: "a SQLite catalog",
}];
