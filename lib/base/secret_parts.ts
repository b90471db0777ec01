// Pure: no I/O, no clock, no randomness.
/**
 * Finds the parts of a secret that are secret by themselves, because a server gets them apart. The
 * scheme, host and port of a URL are no such part: an error must be able to name its server.
 */
import { base64Text } from "./encoded_text.ts";

/** The name and the value of a field in a query, a cookie, JSON, or a connection string. */
const field =
  /([\w.-]+)"?\s*(?:=|(?<="):)\s*(?:"([^"]*)"|'([^']*)'|([^\s&;,#]+))/g;
const secretName = /pass|pwd|secret|token|key|sig|auth|cred|session|code/i;
/** The scheme, the user, the password, and the first letter of a path. */
const urlLogin = /(\w*):\/\/([^\s/:]*)(?::([^/]*))?@(?:[^\s/]*\/([a-z_]))?/gi;
/** A shorter part of a web address is a word such as "api" or "hooks". */
const webPartCharsMin = 6;

/** The secret itself, and its parts. */
export function partsOf(secret: string): string[] {
  const withoutServers = secret.replace(/\w+:\/\/[^\s/?#]*/g, " ");
  return [
    ...new Set([
      secret,
      secret.trim(),
      ...loginsOfUrls(secret),
      ...webParts(secret),
      ...credentialsOf(secret.trim()),
      ...secretFields(secret),
      ...withoutServers.split(/[\s/?&=#:;,@"'{}]+/).filter(looksRandom),
    ]),
  ].filter((part) => part !== "");
}

/** A path, a URL, a media type or several words. An error must be able to name these. */
const noKey = /^[/.~]|:\/\/|^(application|text)\/|\s/;

/** The parts that cannot be ordinary words. A written password is often one, such as "postgres". */
export function keysIn(secret: string): string[] {
  return [
    secret.trim(),
    ...loginsOfUrls(secret),
    ...webParts(secret),
    ...credentialsOf(secret.trim()),
    ...secretFields(secret),
  ].filter((part) => looksRandom(part) && !noKey.test(part));
}

/**
 * A user without a password is a token, unless the URL names a database: advice for that has the names of its roles.
 * `URL` cannot parse a URL with several hosts.
 */
function loginsOfUrls(secret: string): string[] {
  return [...secret.matchAll(urlLogin)].map((
    [, scheme, user, password, name],
  ) => password || (name && !/^(http|ws)/i.test(scheme!) ? "" : user!));
}

/** The key of a webhook can be anywhere behind the host. */
function webParts(secret: string): string[] {
  const [, path = "", query = ""] =
    /^https?:\/\/[^/?#]*([^?#]*)(.*)/is.exec(secret.trim()) ?? [];
  return [
    path + query,
    path,
    ...path.split("/"),
    ...query.split(/[?&#]/).map((pair) => pair.replace(/^[^=]*=(?=[^=])/, "")),
  ].filter((part) => part.length >= webPartCharsMin);
}

/** The token of a header such as `Bearer TOKEN`, and the password of `user:password`. */
function credentialsOf(secret: string): string[] {
  const [, scheme, token = ""] = /^([\w-]+) +(\S+)$/.exec(secret) ?? [];
  const login = /^(basic|apikey)$/i.test(`${scheme}`)
    ? base64Text(token)
    : token || secret;
  // Digits behind a colon are a port or a time.
  const [, password = ""] = /^[^\s:/"]+:(?!\/\/|\d+\b)(\S+)$/.exec(login) ?? [];
  return scheme?.toLowerCase() === "basic"
    ? [token, login.replace(/^[^:]*:?/, "")]
    : [token, password];
}

function secretFields(secret: string): string[] {
  return [...secret.matchAll(field)]
    .filter(([, name]) => secretName.test(name!))
    .map(([, , ...values]) => values.join(""));
}

/** True for a key among other text, such as a line of a PEM file. */
export function looksRandom(word: string): boolean {
  return word.length >= 20 ||
    word.length >= 8 && /\d/.test(word) && /[a-z]/i.test(word);
}
