/**
 * Moves the secrets of options into variables. A file then shows none, and a run hides them in its messages. The
 * marks in the connector's definition say what is secret.
 *
 *   tls: { key: "-----BEGIN …" }                 tls: { key: "${env:TO_KEY}" }
 *   url: postgres://ada:s3cret@db/shop           url: ${env:TO_URL}
 *   url: postgres://ada:s3cret@${env:DB}/shop    url: postgres://ada:${env:TO_ENCODED_PASSWORD}@${env:DB}/shop
 */
import { specOf } from "../../../connectors/connectors.ts";
import type { OptionType } from "../../../connectors/shared/contract/option.ts";
import { isAddress } from "../../../connectors/shared/secrets/hidden_texts.ts";
import { hasReference } from "../../../connectors/shared/secrets/secret_references.ts";
import {
  hasUrlSecret,
  replaceUrlSecrets,
} from "../../../connectors/shared/secrets/url_secrets.ts";
import { isMapping } from "../../../../clients/forms/short_forms.ts";
import type { Stage } from "./copy_pipeline.ts";
import type { Options } from "./source_options.ts";

export class HiddenSecrets {
  /** The variables that the environment lacks. */
  readonly added: Map<string, string> = new Map();
  readonly #variables: Readonly<Record<string, string>>;
  readonly #addresses: readonly (string | undefined)[];

  /** `addresses` are the arguments as they were typed. */
  constructor(
    variables: Readonly<Record<string, string>>,
    addresses: readonly (string | undefined)[] = [],
  ) {
    this.#variables = variables;
    this.#addresses = addresses;
  }

  /** Returns the options of the stage. An option that the connector lacks stays, because it is refused later. */
  hide({ name, options }: Stage, role: "source" | "sink"): Options {
    const type = specOf({ name, role })?.options.type;
    const side = role === "source" ? "FROM" : "TO";
    return this.#option(options, type, side) as Options;
  }

  /** The name of a new variable begins with `side`. */
  #option(value: unknown, type: OptionType | undefined, side: string): unknown {
    if (type === undefined) return value;
    if (typeof value === "string") {
      return isAddress(value, type) ? this.#url(value, type, side) : value;
    }
    return mapItems(value, (each, name) => {
      if ("item" in type) return this.#option(each, type.item, side);
      const field = type.kind === "group" ? type.fields[name] : undefined;
      return field?.secret
        ? this.#secret(each, name, side)
        : this.#option(each, field?.type, side);
    });
  }

  /** Each value of a list or a mapping gets its own variable. */
  #secret(value: unknown, name: string, side: string): unknown {
    if (value === undefined || typeof value === "object") {
      return mapItems(value, (each, key) => this.#secret(each, key, side));
    }
    if (hasReference(`${value}`)) return value;
    const wanted = `${side}_${name.toUpperCase().replace(/\W/g, "_")}`;
    return this.#reference(`${value}`, wanted);
  }

  /** The typed address stays one variable, without the parameters that were added to it. */
  #url(url: string, { address = {} }: OptionType, side: string): string {
    const typed = this.#addresses.includes(url)
      ? url
      : this.#addresses.find((each) =>
        url.startsWith(`${each}?`) || url.startsWith(`${each}&`)
      ) ?? url;
    const start = hasUrlSecret(typed, address) && !hasReference(typed)
      ? this.#reference(typed, `${side}_URL`)
      : typed;
    // The value of a variable cannot refer to another one.
    return replaceUrlSecrets(
      start + url.slice(typed.length),
      address,
      (text, part) => this.#reference(text, `${side}_ENCODED_${part}`),
    );
  }

  #reference(value: string, wanted: string): string {
    return `\${env:${this.#variableFor(value, wanted)}}`;
  }

  /** Prefers a variable that has the value already, so that the printed file runs in the same shell. */
  #variableFor(value: string, wanted: string): string {
    const all = { ...this.#variables, ...Object.fromEntries(this.added) };
    const found = Object.keys(all).find((name) =>
      all[name] === value && /^[a-z]\w*$/i.test(name)
    );
    if (found) return found;
    while (wanted in all) wanted += "_2";
    this.added.set(wanted, value);
    return wanted;
  }
}

/** Changes each item of a list or a mapping. Any other value stays. */
function mapItems(
  value: unknown,
  change: (item: unknown, name: string) => unknown,
): unknown {
  if (Array.isArray(value)) {
    return value.map((each, at) => change(each, `${at}`));
  }
  if (!isMapping(value)) return value;
  return Object.fromEntries(
    Object.entries(value).map(([name, each]) => [name, change(each, name)]),
  );
}
