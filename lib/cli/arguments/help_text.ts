/** Prints the help from the tables of settings and commands, so it always lists exactly these. */
import { exitCodes } from "../../base/exit_codes.ts";
import type { Flag } from "./flags.ts";
import { otherFlags } from "../settings/resolve_config.ts";
import { type Setting, variableOf } from "../settings/setting.ts";
import { type Subcommand, usageOf } from "./subcommands.ts";

/** All settings with flag, meaning, values, default, variable and key. */
export function helpText(usage: string, settings: readonly Setting[]): string {
  const flags: readonly Flag[] = [
    ...settings.map((setting) => ({
      ...setting,
      name: setting.flag,
      variable: `${variableOf(setting)}, ${setting.key}`,
      help: setting.help + valuesOf(setting),
    })),
    ...otherFlags,
  ];
  return [
    `Usage: ${usage}`,
    "",
    "Each setting is a flag, an environment variable, and a key of the configuration file.",
    'The key a.b is "b:" under "a:". Flags override variables, and variables override ' +
    "the file. Separate list items by commas.",
    "",
    ...columns(flags.flatMap(({ name, short, help, variable }) => [
      [`${short ? `-${short}, ` : "    "}--${name}`, help],
      ...variable ? [["", variable] as const] : [],
    ])),
    "",
    "SIGTERM and SIGINT drain records in flight, then stop. A second signal stops at once.",
    `Exit codes: ${exitCodes.usage} invalid arguments, ${exitCodes.unavailable} ` +
    `temporary failure, ${exitCodes.noPermission} missing permission,`,
    `${exitCodes.configuration} operator needed, 1 any other failure.`,
    "",
  ].join("\n");
}

/** Values and default of a setting: "(1 to 9 ms; default: 5)". */
export function valuesOf({ rule, fallback }: Setting): string {
  const values: string[] = [];
  if (rule.kind === "switch") values.push("a switch; elsewhere true or false");
  if (rule.kind === "choice") values.push(rule.choices.join(", "));
  if (rule.kind === "integer") {
    const { min, max, unit } = rule;
    const upTo = max === Number.MAX_SAFE_INTEGER ? "or more" : `to ${max}`;
    values.push(`${min} ${upTo}${unit ? ` ${unit}` : ""}`);
  }
  if (fallback !== undefined) values.push(`default: ${fallback}`);
  return values.length === 0 ? "" : ` (${values.join("; ")})`;
}

/** The first words of the commands under each title. */
export type HelpGroups = Readonly<Record<string, readonly string[]>>;

/** The help for all commands in their groups, or for some of them with their flags. */
export function subcommandHelp(
  program: string,
  commands: readonly Subcommand[],
  globalFlags: readonly Flag[],
  about: readonly Subcommand[],
  groups?: HelpGroups,
  details?: string,
): string {
  const isAll = about.length === commands.length;
  const { examples = [], sharedFlags } = about.length === 1 && about[0] || {};
  const shared = globalFlags.filter(({ name }) =>
    sharedFlags?.includes(name) ?? true
  );
  return [
    `Usage: ${program} COMMAND [flags]`,
    "",
    ...isAll && groups
      ? grouped(commands, groups)
      : columns(about.flatMap((command) => [
        [usageOf(command), command.help],
        ...(isAll ? [] : command.flags ?? []).map((flag) =>
          [`  ${flagText(flag)}`, flag.help] as const
        ),
      ])),
    "",
    ...isAll
      ? [`"${program} help COMMAND" lists the flags of a command.`, ""]
      : [],
    ...details ? [details] : [],
    ...examples.length > 0
      ? ["Examples:", "", ...examples.map((it) => `  ${program} ${it}`), ""]
      : [],
    sharedFlags
      ? "Other flags:"
      : "Flags of every command; a flag overrides its environment variable:",
    "",
    ...columns(shared.map((flag) => [
      flagText(flag),
      flag.variable ? `${flag.help} [${flag.variable}]` : flag.help,
    ])),
    "",
    `Exit codes: ${exitCodes.usage} invalid arguments, ${exitCodes.unavailable} no ` +
    `${
      sharedFlags ? "server" : "router"
    } answers, ${exitCodes.noPermission} missing permission,`,
    `${exitCodes.configuration} not possible in the current state, 1 any other failure.`,
    "",
  ].join("\n");
}

function grouped(
  commands: readonly Subcommand[],
  groups: HelpGroups,
): string[] {
  const byWord = Map.groupBy(commands, ({ name }) => name.split(" ")[0]);
  return Object.entries(groups).flatMap(([title, words]) => {
    const rows = words.flatMap((word) => byWord.get(word) ?? [])
      .map((command) => [usageOf(command), command.help] as const);
    return rows.length > 0 ? ["", `${title}:`, ...columns(rows)] : [];
  }).slice(1);
}

export function flagText({ name, short, value }: Flag): string {
  return `${short ? `-${short}, ` : ""}--${name}${value ? ` ${value}` : ""}`;
}

function columns(rows: readonly (readonly [string, string])[]): string[] {
  const width = Math.max(...rows.map(([left]) => left.length)) + 2;
  return rows.map(([left, right]) => `  ${left.padEnd(width)}${right}`);
}
