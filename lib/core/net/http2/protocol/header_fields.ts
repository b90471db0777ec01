/**
 * Converts header fields between a flat list of names and values, as on the wire, and an object, as
 * in node:http2. The rules for fields are in RFC 9113, section 8.
 */
import { errorCodes, StreamError } from "./codes.ts";

/** Received fields by name. Repeated values are joined. `:status` is a number. */
export type ReceivedHeaders = Record<string, string | number | undefined>;
/** Fields to send. Undefined values are left out, and a list becomes several fields. */
export type SentHeaders = Readonly<
  Record<string, string | number | readonly string[] | undefined>
>;

const colon = 0x3a;
const requestNames: ReadonlySet<string> = new Set([
  ":method",
  ":path",
  ":scheme",
  ":authority",
]);
const responseNames: ReadonlySet<string> = new Set([":status"]);
const noNames: ReadonlySet<string> = new Set();
/** Headers of HTTP/1 connections, which HTTP/2 forbids. */
const connectionNames: ReadonlySet<string> = new Set([
  "connection",
  "keep-alive",
  "proxy-connection",
  "transfer-encoding",
  "upgrade",
]);
/** The prototype of headers. An object without any prototype is a slow dictionary. */
const noFields: object = Object.create(null);
const validName = /^[!#$%&'*+\-.^_`|~0-9a-z]+$/;
const forbiddenInValue = /[\0\r\n]/;

/** Creates the headers of a request. Throws StreamError if they are malformed. */
export function requestHeaders(fields: readonly string[]): ReceivedHeaders {
  const headers = headersOf(fields, requestNames);
  if (!headers[":method"] || !headers[":path"] || !headers[":scheme"]) {
    throw malformed("a request without method, path or scheme");
  }
  return headers;
}

/** Creates the headers of a response. Throws StreamError if they are malformed. */
export function responseHeaders(fields: readonly string[]): ReceivedHeaders {
  const headers = headersOf(fields, responseNames);
  const status = Number(headers[":status"]);
  if (!(status >= 100 && status <= 999)) {
    throw malformed("a response without a status");
  }
  headers[":status"] = status;
  return headers;
}

/** Creates the trailers of a request or a response. Throws StreamError if they are malformed. */
export function trailerHeaders(fields: readonly string[]): ReceivedHeaders {
  return headersOf(fields, noNames);
}

/** Converts `headers` to a list. Names that start with a colon must come first. */
export function fieldsOf(headers: SentHeaders): string[] {
  const fields: string[] = [];
  for (const name in headers) {
    if (name.charCodeAt(0) === colon) addField(fields, name, headers[name]);
  }
  for (const name in headers) {
    if (name.charCodeAt(0) !== colon) addField(fields, name, headers[name]);
  }
  return fields;
}

function addField(
  fields: string[],
  name: string,
  value: SentHeaders[string],
): void {
  if (value === undefined) return;
  const lowerName = name.toLowerCase();
  if (typeof value === "string") fields.push(lowerName, value);
  else if (typeof value === "number") fields.push(lowerName, String(value));
  else for (const item of value) fields.push(lowerName, item);
}

function headersOf(
  fields: readonly string[],
  pseudoNames: ReadonlySet<string>,
): ReceivedHeaders {
  const headers: ReceivedHeaders = Object.create(noFields);
  let hasRegular = false;
  for (let i = 0; i < fields.length; i += 2) {
    const name = fields[i]!;
    const value = fields[i + 1]!;
    const earlier = headers[name];
    if (name.charCodeAt(0) === colon) {
      if (hasRegular || earlier !== undefined || !pseudoNames.has(name)) {
        throw malformed(`the field ${JSON.stringify(name)} in the wrong place`);
      }
      headers[name] = value;
      continue;
    }
    hasRegular = true;
    requireField(name, value);
    headers[name] = earlier === undefined
      ? value
      : `${earlier}${name === "cookie" ? "; " : ", "}${value}`;
  }
  return headers;
}

function requireField(name: string, value: string): void {
  if (
    !validName.test(name) || forbiddenInValue.test(value) ||
    connectionNames.has(name) || name === "te" && value !== "trailers"
  ) throw malformed(`the field ${JSON.stringify(name)}`);
}

function malformed(what: string): StreamError {
  return new StreamError(
    errorCodes.protocolError,
    `The peer sent ${what}, which HTTP/2 forbids`,
  );
}
