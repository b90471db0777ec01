/** The options that all HTTP connectors share. */
import type { Compression } from "../formats/format.ts";
import type { Breach } from "../../../core/topology/faults.ts";
import type { Facts } from "../contract/facts.ts";
import { loginConflict, loginFields } from "../login/login_option.ts";
import { pem, tls } from "../login/tls_option.ts";
import {
  address,
  asAddress,
  checked,
  choice,
  type Field,
  group,
  hostOf,
  integer,
  mapping,
  optional,
  required,
  secret,
  text,
  type ValuesOf,
} from "../contract/option.ts";
import {
  type DataLocation,
  loopBy,
  serverAt,
} from "../contract/data_location.ts";
import { requestBytes, requestBytesMax } from "./limits.ts";

export const httpUrl = asAddress(text(
  "must be a URL that begins with http:// or https:// and has no user or password",
  (text) => /^https?:\/\/[^/@?]+([/?]|$)/.test(text) && URL.canParse(text),
));

export const headerName = text(
  "must be the name of a header",
  (name) => /^[\w.-]+$/.test(name),
);

export const headerValue = text(
  "must be one line of ASCII text",
  (value) => /^[ -~]+$/.test(value),
);

const headers = checked(mapping(headerValue), (found, path, faults) => {
  for (const name of found.keys()) headerName.read(name, path, faults);
});

export function headersField(help: string): ClientFields["headers"] {
  return secret(optional(headers, help, { readAs: new Map() }));
}

export function compressionField<const Name extends Compression>(
  ...names: readonly [Name, ...Name[]]
): Field<Name | undefined> {
  return optional(
    choice<Name>(...names),
    "Compresses the body of each request, and sets `Content-Encoding`.",
  );
}

export const httpsField = optional(
  tls,
  "Certificates for a URL with `https://`.",
);

/** The options of a client, with the help that differs between connectors. */
export function clientFields(
  help: { readonly url: string; readonly headers: string },
): ClientFields {
  return {
    url: required(httpUrl, help.url),
    headers: headersField(help.headers),
    tls: httpsField,
  };
}

type ClientFields = {
  readonly url: Field<string>;
  readonly headers: Field<ReadonlyMap<string, string>>;
  readonly tls: typeof httpsField;
};

export const basicLoginFields = {
  ...loginFields,
  username: {
    ...loginFields.username,
    help: "The user for basic authentication.",
  },
};

export type ClientOptions = ValuesOf<ClientFields & typeof loginFields>;

export function clientConflict(options: ClientOptions): Breach | undefined {
  return loginConflict(options) ?? tlsConflict(options.url, options.tls);
}

/** As for all other connectors, `tls` means that nothing is sent in plain text. */
export function tlsConflict(
  url: string | undefined,
  tls: object | undefined,
): Breach | undefined {
  const rule = 'has "tls", which needs a URL that begins with https://';
  return tls && url?.startsWith("http://")
    ? { rule, found: "http://" }
    : undefined;
}

/** The facts of a source that listens on a port, at `path` or at all paths. */
export function portFacts(listen: string, path?: string): Facts {
  const local = listen.replace(/^(0\.0\.0\.0|\[::\]):/, "127.0.0.1:");
  return {
    listens: listen,
    reads: {
      servers: [serverAt(local)],
      loopWith: ({ name }) =>
        (path ?? name) === name && loopBy("listen", listen),
    },
    cannotGoBack:
      "a port keeps no records, so ask their senders to send them again",
    endless: "it listens on a port, and can only wait",
  };
}

/** The place of a sink that sends requests. Undefined if a secret hides it. */
export function urlPlace(url: string): DataLocation | undefined {
  if (!URL.canParse(url)) return undefined;
  return { servers: [serverAt(hostOf(url))], name: new URL(url).pathname };
}

/** A request needs the token or the Basic login, if the port has any of them. */
export type PortLogin = {
  readonly [name in "token" | "username" | "password"]?: string | undefined;
};

export const listenFields = {
  listen: required(
    address,
    "The `host:port`. Each router of a cluster listens on it. `0.0.0.0` takes IPv6 too.",
  ),
  token: secret(
    optional(headerValue, "Requests need `Authorization: Bearer TOKEN`."),
  ),
  tls: optional(
    group({
      cert: required(pem, "The server's certificate, as PEM text."),
      key: secret(required(pem, "The key of `cert`, as PEM text.")),
    }),
    "Turns TLS on.",
  ),
  max_bytes: optional(
    integer(1, requestBytesMax),
    "The largest request body, compressed and decompressed.",
    { default: requestBytes },
  ),
};
