/** Moves the passwords of options into variables. A file then shows none, and a run hides them in its messages. */
import { hasReference } from "../../../connectors/shared/secrets/secret_references.ts";
import { isMapping } from "../../../../clients/forms/short_forms.ts";
import type { Options } from "./source_options.ts";

const secretName =
  /password|passphrase|secret|token$|^authorization$|^cookie$|(customer|api)[_-]key$/i;
/** Each server has its own name for the header with the token. */
const plainHeader =
  /^(accept(-.*)?|content-type|prefer|user-agent|.*-version)$/i;
/** All of a web address behind "?" can be a signature. */
const urlWithSecret =
  /^https?:\/\/([^/]*@|.*\?)|^[\w+:]+:\/\/(.*:.*@|.*(pass|pwd|secret|token)\w*=)/is;

const passwordInUrl =
  /(?<=:\/\/(?:\$\{[^}]*\}|[^:/@$])*:)(?:[^/]+|(?!\d+\/)[^@]+)(?=@)|(?<=[?&][\w-]*(?:password|pwd|secret|token|api_?key|sig|signature)=)[^&]+/gi;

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

  /** The name of a new variable begins with `side`. */
  hide(options: Options, side: string, areHeaders = false): Options {
    return Object.fromEntries(
      Object.entries(options).map(([name, value]) => {
        // These have the names of columns.
        if (name === "types" || name === "columns") return [name, value];
        if (isMapping(value)) {
          return [name, this.hide(value, side, name === "headers")];
        }
        if (value === undefined) return [name, value];
        const text = `${value}`;
        if (urlWithSecret.test(text)) return [name, this.#url(text, side)];
        const isSecret = areHeaders
          ? !plainHeader.test(name)
          : secretName.test(name);
        if (!isSecret || hasReference(text)) return [name, value];
        return [
          name,
          this.#reference(
            text,
            `${side}_${name.toUpperCase().replace(/\W/g, "_")}`,
          ),
        ];
      }),
    );
  }

  /** The typed address stays one variable, without the parameters that were added to it. */
  #url(url: string, side: string): string {
    const typed = this.#addresses.includes(url)
      ? url
      : this.#addresses.find((each) =>
        url.startsWith(`${each}?`) || url.startsWith(`${each}&`)
      ) ?? url;
    const start = urlWithSecret.test(typed) && !hasReference(typed)
      ? this.#reference(typed, `${side}_URL`)
      : typed;
    // The value of a variable cannot refer to another one.
    return (start + url.slice(typed.length)).replace(
      passwordInUrl,
      (text) =>
        hasReference(text)
          ? text
          : this.#reference(text, `${side}_ENCODED_PASSWORD`),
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
