/**
 * The values that an operator has set, and where each was set. Errors of a program name its
 * options. Here they are translated to the flag, variable or key that the operator used.
 */
import { ConveyorError } from "../../base/errors.ts";
import { invariant } from "../../base/invariant.ts";
import type { Setting, SettingValue } from "./setting.ts";

/** A value with the name of its flag, variable or key. */
export interface PlacedValue {
  readonly value: SettingValue;
  readonly place: string;
}

/** Values by the keys of their settings. */
export type PlacedValues = ReadonlyMap<string, PlacedValue>;

export class Configuration {
  readonly #settings: readonly Setting[];
  readonly #values: PlacedValues;

  /** If several `sources` have a value, the first one applies. */
  constructor(settings: readonly Setting[], sources: readonly PlacedValues[]) {
    this.#settings = settings;
    this.#values = new Map(sources.toReversed().flatMap((each) => [...each]));
  }

  /** A copy in which `values` apply to the settings that are not set. */
  withDefaults(values: PlacedValues): Configuration {
    return new Configuration(this.#settings, [this.#values, values]);
  }

  /** A copy that also knows `settings`. Those that are new to it are not set. */
  withSettings(settings: readonly Setting[]): Configuration {
    return new Configuration([...this.#settings, ...settings], [this.#values]);
  }

  /** A text, or undefined if not set. */
  text(key: string): string | undefined {
    return this.#value(key, "text", "choice", "file") as string | undefined;
  }

  /** A text, or the default of the setting. */
  textOrDefault(key: string): string {
    const value = this.text(key) ?? this.#setting(key).fallback;
    invariant(typeof value === "string", `setting "${key}" has a default`);
    return value;
  }

  /** A number, or undefined if not set. */
  number(key: string): number | undefined {
    return this.#value(key, "integer") as number | undefined;
  }

  /** A number, or the default of the setting. */
  numberOrDefault(key: string): number {
    const value = this.number(key) ?? this.#setting(key).fallback;
    invariant(typeof value === "number", `setting "${key}" has a default`);
    return value;
  }

  /** True if a switch is on. */
  isOn(key: string): boolean {
    return this.#value(key, "switch") === true;
  }

  /** A list. If not set, the default of the setting, or an empty list. */
  list(key: string): readonly string[] {
    const { fallback = [] } = this.#setting(key);
    return (this.#value(key, "list") ?? fallback) as readonly string[];
  }

  /** Keys of the settings that name files. */
  get fileKeys(): readonly string[] {
    return this.#settings.filter(({ key, rule }) =>
      rule.kind === "file" && this.#values.has(key)
    ).map(({ key }) => key);
  }

  /** The flag, variable or key that set a value. If it is not set, its flag. */
  placeOf(key: string): string {
    return this.#values.get(key)?.place ?? `--${this.#setting(key).flag}`;
  }

  /** Returns `thrown` with the names of options replaced by the names that the operator used. */
  inOperatorsWords(thrown: unknown): unknown {
    if (!(thrown instanceof ConveyorError)) return thrown;
    if (thrown.details.length === 0) return thrown;
    // The value found may contain the name of an option, so it is not changed.
    const found = thrown.message.lastIndexOf(thrown.problem?.found ?? "");
    const renamed = (text: string): string =>
      text.replaceAll(/"([\w.[\]]+)"/g, (quoted, option) => {
        const place = this.#placeOfOption(option);
        return place === undefined ? quoted : `"${place}"`;
      });
    const message = renamed(thrown.message.slice(0, found)) +
      thrown.message.slice(found);
    if (message === thrown.message) return thrown;
    return new ConveyorError(thrown.code, message, {
      cause: thrown,
      metadata: thrown.metadata,
      details: thrown.details.map(({ field, description }) => ({
        field: this.#placeOfOption(field) ?? field,
        description,
      })),
    });
  }

  /** Also finds `services[0].url` and `peers.2`, if `services` and `peers` are settings. */
  #placeOfOption(name: string): string | undefined {
    const setting = this.#settings.find(({ option = [] }) =>
      [option].flat().some((each) =>
        name === each || name.startsWith(`${each}.`) ||
        name.startsWith(`${each}[`)
      )
    );
    return setting && this.placeOf(setting.key);
  }

  #setting(key: string): Setting {
    const setting = this.#settings.find((setting) => setting.key === key);
    invariant(setting !== undefined, `there is no setting "${key}"`);
    return setting;
  }

  #value(key: string, ...kinds: string[]): SettingValue | undefined {
    const { kind } = this.#setting(key).rule;
    invariant(kinds.includes(kind), `setting "${key}" is a ${kind}`);
    return this.#values.get(key)?.value;
  }
}
