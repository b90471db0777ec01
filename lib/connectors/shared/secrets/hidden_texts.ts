// Pure: no I/O, no clock, no randomness.
/**
 * Hides the secrets that are written into options. References stay, because they have no value.
 *
 *   postgres://app:s3cret@db/shop?sslmode=require     postgres://app:***@db/shop?***
 *   Bearer ${env:TOKEN:-s3cret}                       Bearer ${env:TOKEN:-***}
 */
import { looksRandom } from "../../../base/secret_parts.ts";
import type { OptionType } from "../contract/option.ts";
import { replaceReferences } from "./secret_references.ts";

export const hiddenMark = "***";

/** Stands for a reference, whose own colons and slashes must not count. */
const placeholder = "\0";
const scheme = /^\s*(?:jdbc:)?[a-z][\w+.-]*:\/\//i;

/** True if the option is marked as an address, or if its text is a URL. */
export function isAddress(text: string, { address }: OptionType): boolean {
  if (scheme.test(text)) return true;
  // A reference can have the scheme.
  return address?.mayBePath ? /^\$\{.*\?/s.test(text) : address !== undefined;
}

/** `type` is undefined for an unknown option, which counts as a secret. */
export function hiddenOptions(
  value: unknown,
  type: OptionType | undefined,
): unknown {
  if (typeof value !== "object" || value === null) {
    if (type === undefined) return hiddenSecret(`${value}`);
    const isUrl = typeof value === "string" && isAddress(value, type);
    return isUrl ? hiddenUrl(value) : value;
  }
  if (Array.isArray(value)) {
    return value.map((each) => hiddenOptions(each, itemOf(type)));
  }
  return Object.fromEntries(
    Object.entries(value).map(([key, each]) => {
      if (type?.kind !== "group") {
        return [key, hiddenOptions(each, itemOf(type))];
      }
      const field = type.fields[key];
      const shown = field?.secret ? undefined : field?.type;
      return [key, hiddenOptions(each, shown)];
    }),
  );
}

function itemOf(type: OptionType | undefined): OptionType | undefined {
  return type && "item" in type ? type.item : type;
}

export function hiddenSecret(text: string): string {
  return aroundReferences(text, (rest) => {
    const [, lead = ""] = /^((?:Bearer|Basic) )\0/.exec(rest) ?? [];
    return lead + hiddenParts(rest.slice(lead.length));
  });
}

/** Hides the password, a user without one, the query, and a part of the path that looks like the key of a webhook. */
export function hiddenUrl(url: string): string {
  return aroundReferences(url, (text) => {
    const start = scheme.exec(text)?.[0] ?? "";
    const rest = text.slice(start.length);
    const loginEnd = rest.lastIndexOf("@") + 1;
    const login = rest.slice(0, Math.max(0, loginEnd - 1));
    // The "@" can be in the query, or the "?" in the password.
    if (/[?#]/.test(login)) return start + hiddenParts(rest);
    const [, user = "", password] = /^([^:/]*:)?(.*)$/s.exec(login)!;
    const [, place, mark, query] = /^([^?#]*)([?#]?)(.*)$/s
      .exec(rest.slice(loginEnd))!;
    const shownLogin = loginEnd > 0 ? `${user}${hiddenParts(password!)}@` : "";
    const shownPlace = /^(?!\s*http)./i.test(start)
      ? place
      : hiddenKeys(place!);
    return start + shownLogin + shownPlace + mark + hiddenParts(query!);
  });
}

function hiddenKeys(place: string): string {
  return place.split("/").map((part, at) =>
    at > 0 && looksRandom(part) ? hiddenParts(part) : part
  ).join("/");
}

function hiddenParts(text: string): string {
  return text.split(placeholder).map((part) => part && hiddenMark)
    .join(placeholder);
}

/** `hide` gets the text with placeholders, and must keep them. The default of a variable is hidden too. */
function aroundReferences(
  text: string,
  hide: (text: string) => string,
): string {
  const references: string[] = [];
  const rest = replaceReferences(text.replaceAll(placeholder, " "), (each) => {
    const { text, name, fallback } = each;
    references.push(fallback ? `\${env:${name}:-${hiddenMark}}` : text);
    return placeholder;
  });
  return hide(rest).replaceAll(placeholder, () => references.shift()!);
}
