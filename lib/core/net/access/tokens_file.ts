/**
 * The format of the tokens file. Each line gives a role to one token or one certificate name:
 *
 * ```text
 * operator sha256:9f86d081…0a08 alice
 * node     cert:router.internal
 * source:shop-*,carts sha256:2c26b46b…e7ae checkout
 * ```
 *
 * The patterns of a limited token are part of the first word. So a router that knows no limits
 * refuses the line, and never reads it as a full token.
 *
 * The file has only hashes, so it is no secret. A token is 256 random bits and cannot be guessed,
 * so a fast hash without salt is enough.
 */
import { createHash, randomBytes } from "node:crypto";
import { notAccepted } from "../../../base/errors.ts";
import {
  allNames,
  brokenPatternRule,
  NamePatterns,
} from "../../../base/name_patterns.ts";
import { isRole, type Role, roles } from "./roles.ts";

/** A caller that the tokens file knows. */
export interface Caller {
  readonly role: Role;
  /** The name for logs and errors. */
  readonly name: string;
  /** The names that the caller is limited to. A sidecar always has them. */
  readonly only?: NamePatterns | undefined;
}

/** Callers by the result of `tokenKey` or `certificateKey`. */
export type Callers = ReadonlyMap<string, Caller>;

export interface TokensFile {
  /** Those of the valid lines. */
  readonly callers: Callers;
  /** Names the first invalid line. It never quotes the line, which may hold a token by mistake. */
  readonly fault: string | undefined;
}

export function readTokensFile(text: string): TokensFile {
  const callers = new Map<string, Caller>();
  let fault: string | undefined;
  for (const [at, line] of text.split("\n").entries()) {
    const content = line.replace(/(^|\s)#.*/s, "").trim();
    if (content === "") continue;
    const place = `line ${at + 1}`;
    const entry = parseLine(content, place);
    if (typeof entry === "string") fault ??= entry;
    else if (callers.has(entry.key)) {
      fault ??=
        `${place} repeats the token or certificate name of an earlier line`;
    } else callers.set(entry.key, entry.caller);
  }
  return { callers, fault };
}

/** Throws InvalidArgument, which names `field`, if a line is invalid. */
export function parseTokensFile(field: string, text: string): Callers {
  const { callers, fault } = readTokensFile(text);
  if (fault !== undefined) throw notAccepted(field, fault);
  return callers;
}

/** The caller of a line, or the rule that the line breaks. */
function parseLine(
  content: string,
  place: string,
): { readonly key: string; readonly caller: Caller } | string {
  const [first = "", ...words] = content.split(/\s+/);
  const [role, list] = first.split(/:(.*)/);
  if (!isRole(role)) {
    return `${place} must begin with a role: ${roles.join(", ")}`;
  }
  const broken = list === undefined ? undefined : brokenLimit(role, list);
  if (broken !== undefined) return `${place}: ${broken}`;
  const entry = entryOf(words.join(" "));
  if (entry === undefined) {
    return `${place} must have sha256: with 64 hex digits, or cert: with a name, after the role`;
  }
  return { key: entry.key, caller: callerOf(role, entry.name ?? place, list) };
}

/** The rule that a token of `role` would break with the patterns of `list`. Undefined if it breaks none. */
export function brokenLimit(role: Role, list: string): string | undefined {
  return role === "node"
    ? "the role node cannot be limited; use the role sidecar"
    : brokenPatternRule(list);
}

function callerOf(role: Role, name: string, list?: string): Caller {
  if (list !== undefined) {
    return { role, name, only: NamePatterns.of(list) };
  }
  return role === "sidecar" ? { role, name, only: allNames } : { role, name };
}

function entryOf(
  text: string,
): { readonly key: string; readonly name: string | undefined } | undefined {
  const [, hash, label] = /^(sha256:[\da-f]{64})(?: (.+))?$/i.exec(text) ?? [];
  if (hash !== undefined) return { key: hash.toLowerCase(), name: label };
  const [, name] = /^cert:(\S.*)$/.exec(text) ?? [];
  return name === undefined ? undefined : { key: certificateKey(name), name };
}

export function tokenKey(token: string): string {
  return `sha256:${createHash("sha256").update(token).digest("hex")}`;
}

export function certificateKey(name: string): string {
  return `cert:${name}`;
}

/** Creates a token. Its prefix lets secret scanners find it. */
export function newToken(): string {
  return `conveyor_${randomBytes(32).toString("base64url")}`;
}

/** The line of the tokens file for `token`. */
export function tokenLine(token: string, { role, name, only }: Caller): string {
  return `${only ? `${role}:${only}` : role} ${tokenKey(token)} ${name}\n`;
}
