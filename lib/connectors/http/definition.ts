/** Defines `http`. */
import { findsColumns, formats } from "../shared/formats/format.ts";
import {
  type Connector,
  driverAt,
  type Spec,
} from "../shared/contract/definition.ts";
import {
  cellFacts,
  columnsConflict,
  needsJson,
  readFields,
  writeFields,
} from "../shared/files/format_options.ts";
import {
  basicLoginFields,
  clientConflict,
  clientFields,
  type ClientOptions,
  compressionField,
  headerName,
  listenFields,
  portFacts,
  type PortLogin,
  urlPlace,
} from "../shared/http/http_options.ts";
import { oauthField, oauthHosts } from "../shared/login/oauth_option.ts";
import {
  choice,
  type Field,
  flag,
  group,
  hostOf,
  integer,
  list,
  optional,
  secret,
  text,
  type ValueOf,
} from "../shared/contract/option.ts";
import { hasReference } from "../shared/secrets/secret_references.ts";
import {
  hasSchema,
  schemaConflict,
  schemaFields,
  type SchemaOptions,
  withSchemaUses,
} from "../shared/schemas/options.ts";
import { collectRequests } from "../shared/source/collect_option.ts";
import { sinkSignature, sourceSignature } from "./signature_options.ts";

/** A body is never a workbook, a zip or an Avro file. Stored pipelines can still have the options for these. */
function unused<Value>(field: Field<Value>): Field<Value> {
  return { ...field, help: "Has no effect on `http`.", unset: "none" };
}

function forRaw<Value>(field: Field<Value>): Field<Value> {
  return { ...field, help: `${field.help} It needs \`format: raw\`.` };
}

const rawSchemaFields = {
  registry: forRaw(schemaFields.registry),
  value_schema: forRaw(schemaFields.value_schema),
};

const sourceOptions = group({
  ...listenFields,
  username: optional(
    text("must be a name without a colon", (name) => /^[^:]+$/.test(name)),
    "Requests need a [Basic login](#logins) with this user, or else `token`.",
  ),
  password: secret(
    optional(text(), "The password of the Basic login."),
  ),
  path: optional(
    text(
      'must be a path such as "/orders"',
      (path) => /^\/[!-~]*$/.test(path) && !/[?#]/.test(path),
    ),
    "The only path that is accepted.",
    { unset: "any" },
  ),
  signature: sourceSignature,
  id_header: optional(
    headerName,
    "Requests with the same value of this header and the same path get the same idempotency keys.",
    { default: "Idempotency-Key" },
  ),
  id_with_body: optional(
    flag,
    "A request with a known id is a repeat only if its body is the same too. Set `true` for a sender that reuses ids, and `false` for one whose retries differ.",
    {
      unset: "`false` for the id of a [signed event](#signatures), else `true`",
    },
  ),
  keep_headers: optional(
    list(headerName),
    "Headers to copy into the metadata, in lower case.",
    { readAs: [] },
  ),
  keep_query: optional(
    list(text()),
    "Fields of the query to copy into the metadata.",
    { unset: "all that do not look secret" },
  ),
  collect: collectRequests,
  ...readFields,
  sheet: unused(readFields.sheet),
  members: unused(readFields.members),
  avro_base64: unused(readFields.avro_base64),
  format: optional(
    choice("raw", "json", "form", ...formats),
    "With `raw`, the body is one record. With `json`, each value or element of an array is one.",
    { unset: "by `Content-Type`" },
  ),
  ...rawSchemaFields,
}, (options) => halfLogin(options) ?? rawConflict(options));

function halfLogin({ username, password }: PortLogin): string | undefined {
  return (username === undefined) === (password === undefined)
    ? undefined
    : 'must have both "username" and "password", or neither';
}

function rawConflict(
  options: SchemaOptions & { readonly format: string | undefined },
): string | undefined {
  return hasSchema(options) && options.format !== "raw"
    ? "has a schema or a registry, which needs format: raw"
    : schemaConflict(options);
}

export type HttpSourceOptions = ValueOf<typeof sourceOptions>;

export const httpSource: Spec<HttpSourceOptions> = {
  options: sourceOptions,
  load: driverAt(new URL("./source.ts", import.meta.url)),
  portOptions: ["listen"],
  facts: (options) => ({
    ...portFacts(options.listen, options.path),
    ...cellFacts(options),
    uses: withSchemaUses(options, { hosts: [options.listen] }),
    // The key of a webhook comes from its request alone.
    keysFrom: "content",
    keySalt: options.path,
    lacksKeys: true,
  }),
};

const sinkOptions = group(
  {
    ...clientFields({
      url: "The URL that gets the requests.",
      headers:
        'Such as `{ Authorization: "Bearer ${env:TOKEN}" }`. `raw` is sent as `application/json` unless `Content-Type` is set.',
    }),
    check_path: optional(
      text(
        'must be a path such as "/me"',
        (path) => /^\/(?![/\\])[!-~]*$/.test(path),
      ),
      "`apply` sends `GET` with the sink's login to this path of the same server, and needs a status of success.",
    ),
    ...basicLoginFields,
    oauth: oauthField,
    signature: sinkSignature,
    compression: compressionField("gzip", "zstd"),
    method: optional(
      choice("POST", "PUT", "PATCH"),
      "The method of the requests.",
      { default: "POST" },
    ),
    format: optional(
      choice("raw", "json", ...formats),
      "`raw` makes a request for each payload, and the others for each batch. `json` is an array.",
      { default: "raw" },
    ),
    stored_statuses: optional(
      list(integer(200, 399)),
      "Statuses that settle the records, whatever the body says.",
      { readAs: [] },
    ),
    dead_letter_statuses: optional(
      list(integer(400, 599)),
      "Further statuses that make a dead letter at once.",
      { readAs: [] },
    ),
    concurrency: optional(
      integer(1, 256),
      "`raw` requests at a time, in no order. To keep the order of each key, use the stage's `parallelism`.",
      { default: 1 },
    ),
    ...writeFields,
    ...rawSchemaFields,
  },
  (options) =>
    clientConflict(options) ?? oauthConflict(options) ??
      (findsColumns(options.format, options)
        ? `needs "columns" for the format ${options.format}`
        : columnsConflict(options)) ??
      rawConflict(options),
);

function oauthConflict(
  { oauth, username, headers }: ClientOptions & { readonly oauth: unknown },
): string | undefined {
  const hasLogin = username !== undefined ||
    [...headers.keys()].some((name) => /^authorization$/i.test(name));
  return oauth && hasLogin
    ? 'has "oauth", and also "username" or the header Authorization: keep one login'
    : undefined;
}

export type HttpSinkOptions = ValueOf<typeof sinkOptions>;

export const httpSink: Spec<HttpSinkOptions> = {
  options: sinkOptions,
  load: driverAt(new URL("./sink.ts", import.meta.url)),
  facts: ({ url, oauth, format, ...options }, { pipelineId }) => ({
    uses: withSchemaUses(options, {
      hosts: [hostOf(url), ...oauthHosts(oauth)],
    }),
    writes: urlPlace(url),
    needsJson: needsJson(format),
    needsKey: options.method !== "POST",
    callsAnyApi: true,
    requestsPer: format === "raw" ? "record" : "batch",
    subjectStart: pipelineId,
    keyScope: hasReference(url)
      ? "an HTTP server"
      : `the server ${hostOf(url)}`,
  }),
};

export const http: Connector = {
  name: "http",
  summary: "Receives webhooks, and sends requests to a URL.",
  source: httpSource,
  sink: httpSink,
};
