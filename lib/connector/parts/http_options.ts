/** The options that all HTTP connectors share. */
import {
  address,
  group,
  integer,
  mapping,
  type Option,
  optional,
  text,
  type ValueOf,
} from "../option.ts";
import { requestBytes, requestBytesMax } from "../limits.ts";
import { loginConflict, type loginFields } from "./login_option.ts";
import { pem, tls } from "./tls_option.ts";

export const httpUrl = text(
  "must be a URL that begins with http:// or https:// and has no user or password",
  (text) => /^https?:\/\/[^/@?]+([/?]|$)/.test(text) && URL.canParse(text),
);

export const headerName = text(
  "must be the name of a header",
  (name) => /^[\w.-]+$/.test(name),
);

export const headerValue = text(
  "must be one line of ASCII text",
  (value) => /^[ -~]+$/.test(value),
);

const headers: Option<ReadonlyMap<string, string>> = (value, path, faults) => {
  const found = mapping(headerValue)(value, path, faults);
  for (const name of found.keys()) headerName(name, path, faults);
  return found;
};

export const clientFields = {
  url: httpUrl,
  headers: optional(headers, new Map()),
  tls: optional(tls),
};

export type ClientOptions = ValueOf<
  ReturnType<typeof group<typeof clientFields & typeof loginFields>>
>;

export function clientConflict(options: ClientOptions): string | undefined {
  return loginConflict(options) ?? tlsConflict(options.url, options.tls);
}

/** As for all other connectors, `tls` means that nothing is sent in plain text. */
export function tlsConflict(
  url: string | undefined,
  tls: object | undefined,
): string | undefined {
  return tls && url?.startsWith("http://")
    ? 'has "tls", which needs a URL that begins with https://, found http://'
    : undefined;
}

export const listenFields = {
  listen: address,
  token: optional(headerValue),
  tls: optional(group({ cert: pem, key: pem })),
  max_bytes: optional(integer(1, requestBytesMax), requestBytes),
};
