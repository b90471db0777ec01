// Pure: no I/O, no clock, no randomness.
/** Finds the secrets that are written into a URL: its password, and the parameters that its option's mark calls secret. */
import type { AddressMark } from "../contract/option.ts";
import { hasReference, replaceReferences } from "./secret_references.ts";

/** Stands for a reference, whose own colons and slashes must not count. */
const placeholder = "\0";
/** In a web address, a user without a password is a token. */
const login = /^\s*https?:\/\/[^/]*@|^\s*[\w+:]+:\/\/.*:.*@/is;
const password = /(?<=:\/\/[^:/@]*:)(?:[^/]+|(?!\d+\/)[^@]+)(?=@)/g;
const parameter = /(?<=[?&])([^?&=]*)=([^&]+)/g;
/** Parameters in a row that have no reference. */
const writtenParameters = /(?<=[?&])[^&\0]+(?:&[^&\0]+)*(?=&|$)/g;

type Replace = (secret: string, part: "PASSWORD" | "QUERY") => string;

export function hasUrlSecret(url: string, mark: AddressMark): boolean {
  return login.test(url) || replaceUrlSecrets(url, mark, () => "") !== url;
}

/** A part with a reference stays. */
export function replaceUrlSecrets(
  url: string,
  mark: AddressMark,
  replace: Replace,
): string {
  const references: string[] = [];
  const written = replaceReferences(url, ({ text }) => {
    references.push(text);
    return placeholder;
  });
  const hidden = replaceWritten(written, mark, replace);
  return hidden.replaceAll(placeholder, () => references.shift() ?? "");
}

function replaceWritten(
  url: string,
  { isSecretParameter }: AddressMark,
  replace: Replace,
): string {
  const hide: Replace = (text, part) =>
    text.includes(placeholder) || hasReference(text)
      ? text
      : replace(text, part);
  const rest = url.replace(password, (text) => hide(text, "PASSWORD"));
  if (isSecretParameter === undefined) {
    const hideQuery = (query: string): string =>
      query.replace(writtenParameters, (text) => hide(text, "QUERY"));
    return rest.replace(/\?.*/s, hideQuery);
  }
  return rest.replace(parameter, (pair, name: string, value: string) => {
    const [decoded] = new URLSearchParams(pair);
    return isSecretParameter(...decoded!)
      ? `${name}=${hide(value, "PASSWORD")}`
      : pair;
  });
}
