/** The commands that change and show pipelines, and those for the authors of their files. */
import { type Command, late } from "../command.ts";
import { load } from "../load.ts";

const enable: Command = {
  name: "enable",
  words: ["ID", "[ID…]"],
  help: "enable pipelines together: they take records",
  run: late("./commands/pipelines/pipelines", "enable"),
};

const disable: Command = {
  name: "disable",
  words: ["ID", "[ID…]"],
  help: "disable pipelines together: they take no new records",
  flags: [{
    name: "drain",
    help: "wait until no router and no sidecar has records in flight",
  }, {
    name: "leave",
    help:
      "let other readers of a shared source go on; the missed records are a gap",
  }],
  run: late("./commands/pipelines/pipelines", "disable"),
};

export const pipelineCommands: readonly Command[] = [
  {
    name: "apply",
    words: ["[FILE…]"],
    help: "create or update pipelines from files (YAML or JSON) and folders",
    flags: [
      {
        name: "file",
        short: "f",
        value: "FILE",
        repeated: true,
        required: true,
        help: "file or folder with pipelines; - for standard input",
      },
      {
        name: "dry-run",
        help:
          "only check the files and load their functions; needs no router, but asks a named one about the effects on data",
      },
      {
        name: "diff",
        help: "only show what would change, and its effects on data",
      },
      {
        name: "short",
        help: "with --diff: show stages and edges in their short forms",
      },
      { name: "prune", help: "remove all pipelines that are not in the files" },
      {
        name: "yes",
        help: "prune without asking, and let a drain delete kept records",
      },
    ],
    run: late("./commands/pipelines/apply", "apply"),
  },
  {
    name: "list",
    help: "list all pipelines",
    run: late("./commands/pipelines/pipelines", "list"),
  },
  {
    name: "get",
    words: ["ID"],
    help: "print a pipeline as a file for apply",
    output: "yaml",
    run: late("./commands/pipelines/pipelines", "get"),
  },
  {
    name: "history",
    words: ["ID", "[VERSION]"],
    help: "list who changed a pipeline and when, or print one version",
    run: late("./commands/pipelines/history", "history"),
  },
  {
    name: "rollback",
    words: ["ID", "[VERSION]"],
    help: "apply an earlier version of a pipeline (default: the previous one)",
    flags: [{ name: "yes", help: "let a drain delete kept records" }],
    run: late("./commands/pipelines/history", "rollback"),
  },
  {
    name: "delete",
    words: ["ID", "[ID…]"],
    help: "delete pipelines",
    flags: [{
      name: "force",
      help: "even if they are enabled or have records in flight",
    }],
    run: late("./commands/pipelines/pipelines", "remove"),
  },
  enable,
  disable,
  { ...disable, name: "pause", help: "the same as disable" },
  { ...enable, name: "resume", help: "the same as enable" },
  {
    name: "status",
    words: ["[ID]"],
    help: "show the stages of one pipeline, or of all",
    flags: [
      {
        name: "by-router",
        help: "show a row for each router, and not the sums",
      },
      { name: "rate", help: "measure records/s for one second" },
      { name: "check", help: "fail while a problem is open" },
    ],
    run: late("./commands/status/status", "status"),
  },
  {
    name: "problems",
    words: ["[ID]"],
    help: "list open and ended problems",
    run: late("./commands/status/problems", "problems"),
  },
];

export const fileCommands: readonly Command[] = [
  {
    name: "init",
    words: ["[RECIPE]", "[FOLDER]"],
    help: "write a small project from a recipe (default: start)",
    details: async () => (await load("./commands/init/init")).recipesHelp(),
    sharedFlags: ["help"],
    run: late("./commands/init/init", "init"),
  },
  {
    name: "connectors",
    words: ["[NAME]"],
    help: "list the connectors, or the options of one",
    run: late("./commands/connectors/connectors", "describe"),
  },
  {
    name: "schema",
    help: "print the JSON Schema of pipeline files, for editors",
    run: late(
      "./commands/pipeline_file/pipeline_schema",
      "printSchema",
    ),
  },
];
