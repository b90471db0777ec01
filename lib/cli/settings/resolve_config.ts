/**
 * Reads settings from flags and environment. Flags override variables, variables override the
 * configuration file, and the file overrides defaults. Unknown names are refused with the
 * nearest known one, as ignoring them would hide typing errors.
 */
import { notAccepted } from "../../base/errors.ts";
import type { PlacedValue, PlacedValues } from "./configuration.ts";
import { configVariable } from "./environment.ts";
import { commonFlags, type Flag, readFlags } from "../arguments/flags.ts";
import { readSetting, type Setting, variableOf } from "./setting.ts";

export type CommandLine =
  | { readonly kind: "help" }
  | { readonly kind: "version" }
  | {
    readonly kind: "run";
    /** Configuration file from `--config`. */
    readonly file: string | undefined;
    readonly flags: PlacedValues;
  };

/** The flags besides those of settings. */
export const otherFlags: readonly Flag[] = [
  {
    name: "config",
    short: "c",
    value: "FILE",
    variable: configVariable,
    help: "configuration file (YAML)",
  },
  ...commonFlags,
];

/** All flags of a server with these settings. */
export function flagsOf(settings: readonly Setting[]): readonly Flag[] {
  return [
    ...settings.map((each) => ({
      ...each,
      name: each.flag,
      ...each.rule.kind === "switch"
        ? {}
        : { value: each.rule.kind === "file" ? "FILE" : "VALUE" },
      ...each.rule.kind === "choice" ? { choices: each.rule.choices } : {},
    })),
    ...otherFlags,
  ];
}

/** Parses the arguments. An unknown or repeated flag is InvalidArgument. */
export function parseCommandLine(
  settings: readonly Setting[],
  args: readonly string[],
): CommandLine {
  const { words, flags } = readFlags(flagsOf(settings), args);
  const argument = settings.find(({ flag, isArgument }) =>
    isArgument && flags.text(flag) === undefined
  );
  const extra = words[argument ? 1 : 0];
  if (extra !== undefined) {
    const rule = settings.some(({ isArgument }) => isArgument)
      ? "this command takes one file or folder, and flags as --name value"
      : "this command takes flags only, each as --name value";
    throw notAccepted(extra, rule);
  }
  if (flags.isSet("help")) return { kind: "help" };
  if (flags.isSet("version")) return { kind: "version" };
  return {
    kind: "run",
    file: flags.text("config"),
    flags: valuesAt(
      settings,
      ({ flag }) => `--${flag}`,
      (setting) => {
        if (flags.isSet(setting.flag)) return "true";
        return setting === argument ? words[0] : flags.text(setting.flag);
      },
    ),
  };
}

/** Reads the environment variables that are set. */
export function readEnvironment(
  settings: readonly Setting[],
  get: (variable: string) => string | undefined,
): PlacedValues {
  return valuesAt(settings, variableOf, (setting) => get(variableOf(setting)));
}

/** The values that `find` has, each with its place. */
function valuesAt(
  settings: readonly Setting[],
  placeOf: (setting: Setting) => string,
  find: (setting: Setting) => string | undefined,
): PlacedValues {
  const values = new Map<string, PlacedValue>();
  for (const setting of settings) {
    const found = find(setting);
    if (found === undefined) continue;
    values.set(setting.key, placed(setting, found, placeOf(setting)));
  }
  return values;
}

export function placed(
  setting: Setting,
  found: unknown,
  place: string,
): PlacedValue {
  return { value: readSetting(setting, found, place), place };
}
