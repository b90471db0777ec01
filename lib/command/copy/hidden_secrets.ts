/** Moves the passwords of options into variables. A file then shows none, and a run hides them in its messages. */
import { hasReference } from "../../connector/references/secret_references.ts";
import { isMapping } from "../../../clients/forms/short_forms.ts";
import type { Options } from "./given_options.ts";

const secretName =
  /password|passphrase|secret|token$|^authorization$|^cookie$|(customer|api)[_-]key$/i;
/** Each server has its own name for the header with the token. */
const plainHeader =
  /^(accept(-.*)?|content-type|prefer|user-agent|.*-version)$/i;
/** All of a web address behind "?" can be a signature. */
const urlWithSecret =
  /^https?:\/\/([^/]*@|.*\?)|^[\w+:]+:\/\/(.*:.*@|.*(pass|pwd|secret|token)\w*=)/is;

export class HiddenSecrets {
  /** The variables that the environment lacks. */
  readonly added: Map<string, string> = new Map();
  readonly #variables: Readonly<Record<string, string>>;

  constructor(variables: Readonly<Record<string, string>>) {
    this.#variables = variables;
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
        const text = `${value}`, isUrl = urlWithSecret.test(text);
        if (
          value === undefined || hasReference(text) ||
          !isUrl &&
            !(areHeaders ? !plainHeader.test(name) : secretName.test(name))
        ) {
          return [name, value];
        }
        const wanted = `${side}_${
          isUrl ? "URL" : name.toUpperCase().replace(/\W/g, "_")
        }`;
        return [name, `\${env:${this.#variableFor(text, wanted)}}`];
      }),
    );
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
